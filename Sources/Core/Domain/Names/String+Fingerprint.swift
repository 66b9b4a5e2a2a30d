extension String {
    /// A number that is the same in every process and version, and hardly ever that of another text (FNV-1a,
    /// http://www.isthe.com/chongo/tech/comp/fnv/). It does not protect against someone who
    /// searches for a text with the same number.
    package var fingerprint: UInt64 {
        utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}
