extension Sequence {
    /// The first result that is not `nil`. `transform` is called at most once per element, so it may read files or recurse.
    @inlinable package func firstNonNil<Value>(_ transform: (Element) -> Value?) -> Value? {
        for element in self {
            if let value = transform(element) { return value }
        }
        return nil
    }
}
