extension String {
    /// A hash that is stable across processes and versions and rarely collides (FNV-1a,
    /// http://www.isthe.com/chongo/tech/comp/fnv/). It does not resist deliberate collisions.
    package var fingerprint: UInt64 {
        utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}
