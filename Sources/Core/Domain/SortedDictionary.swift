/// A dictionary sorted by key, so iteration is deterministic.
///
/// Lookup is fast. Insertion shifts later keys, which suits thousands of keys, not millions. It is inlinable because
/// every report looks up its agent here.
@usableFromInline
package struct SortedDictionary<Key: Comparable, Value>: ExpressibleByDictionaryLiteral {
    /// In order.
    @usableFromInline package internal(set) var keys: [Key] = []
    /// In the order of their keys.
    @usableFromInline package internal(set) var values: [Value] = []

    @inlinable package init() {}

    @inlinable package init(dictionaryLiteral elements: (Key, Value)...) {
        for (key, value) in elements { self[key] = value }
    }

    @inlinable package subscript(key: Key) -> Value? {
        get { index(of: key).map { values[$0] } }
        _modify {
            let place = place(of: key)
            let isKnown = holds(key, at: place)
            // Moved out and in: changing a copy would copy the whole value.
            var value = isKnown ? values.remove(at: place) : nil
            defer { put(value, for: key, at: place, isKnown: isKnown) }
            yield &value
        }
    }

    @inlinable package subscript(key: Key, default value: @autoclosure () -> Value) -> Value {
        get { self[key] ?? value() }
        _modify {
            let place = place(of: key)
            if !holds(key, at: place) { put(value(), for: key, at: place, isKnown: false) }
            yield &values[place]
        }
    }

    /// Changes a value in place, without moving it out and in.
    ///
    /// - Returns: the result of the change; `nil` if the key is missing.
    @discardableResult
    @inlinable package mutating func change<Result>(_ key: Key, _ change: (inout Value) -> Result) -> Result? {
        guard let index = index(of: key) else { return nil }
        return change(&values[index])
    }

    /// Changes every value in place.
    @inlinable package mutating func changeAll(_ change: (Key, inout Value) -> Void) {
        for index in values.indices { change(keys[index], &values[index]) }
    }

    @inlinable package func index(of key: Key) -> Int? {
        let place = place(of: key)
        return holds(key, at: place) ? place : nil
    }

    @inlinable func holds(_ key: Key, at place: Int) -> Bool { place < keys.count && keys[place] == key }

    /// How many keys come before this one.
    @inlinable func place(of key: Key) -> Int {
        var (low, high) = (0, keys.count)
        while low < high {
            let middle = (low + high) / 2
            if keys[middle] < key { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// If the key exists, its value has already been removed.
    @inlinable mutating func put(_ value: Value?, for key: Key, at place: Int, isKnown: Bool) {
        if let value {
            if !isKnown { keys.insert(key, at: place) }
            values.insert(value, at: place)
        } else if isKnown {
            keys.remove(at: place)
        }
    }
}

extension SortedDictionary: RandomAccessCollection {
    @inlinable package var startIndex: Int { 0 }
    @inlinable package var endIndex: Int { keys.count }
    @inlinable package subscript(position: Int) -> (key: Key, value: Value) { (keys[position], values[position]) }
}

extension SortedDictionary: Sendable where Key: Sendable, Value: Sendable {}
extension SortedDictionary: Equatable where Value: Equatable {}
extension SortedDictionary: Hashable where Key: Hashable, Value: Hashable {}
