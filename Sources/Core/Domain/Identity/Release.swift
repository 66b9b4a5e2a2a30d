/// The number of a release of Holdfast. Each has a section in the guide's changelog.
package struct Release: Hashable, Comparable, Sendable, CustomStringConvertible {
    private let major: UInt16
    private let minor: UInt16
    private let patch: UInt16

    package static let current = Release(0, 2, 0)

    package init(_ major: UInt16, _ minor: UInt16, _ patch: UInt16) {
        (self.major, self.minor, self.patch) = (major, minor, patch)
    }

    /// Reads the number at the start of a version such as `0.2.0 (1a2b3c4d)`; `nil` if there is none.
    package init?(_ version: String) {
        let numbers: [UInt16?] = version.prefix { $0.isNumber || $0 == "." }.split(separator: ".").map { UInt16($0) }
        guard numbers.count == 3, let major = numbers[0], let minor = numbers[1], let patch = numbers[2] else {
            return nil
        }
        self.init(major, minor, patch)
    }

    package var description: String { "\(major).\(minor).\(patch)" }

    package static func < (left: Release, right: Release) -> Bool {
        (left.major, left.minor, left.patch) < (right.major, right.minor, right.patch)
    }
}

/// A program that a controller works with, by the name of its package. This is the only version check: past it, no code
/// asks how old a peer is (handbook, 4.5).
package enum PeerProgram: String, Sendable {
    case agent = "holdfast-agent"
    case controller = "holdfast-controller"
    case command = "holdfast"

    /// Agents and controllers are upgraded one at a time, so the previous release must work. The command goes first.
    package var oldestRelease: Release {
        switch self {
        case .agent, .controller: Release(0, 1, 0)
        case .command: Release(0, 2, 0)
        }
    }

    /// Why a peer of that release is refused, with the upgrade step; `nil` if it is recent enough. A peer that states no
    /// release is too old.
    package func refusal(of release: Release?) -> String? {
        release.map { $0 >= oldestRelease } == true ? nil : upgradeStep
    }

    /// What the operator of a peer that is too old has to do.
    package var upgradeStep: String {
        "its \(rawValue) is too old for controllers of release \(Release.current): "
            + "install \(rawValue) \(Release.current) there (see operate/upgrading.md)"
    }
}
