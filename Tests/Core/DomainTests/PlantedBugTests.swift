import Domain
import Testing

/// The safeguards for users' data cannot be disabled in released programs.
@Suite struct PlantedBugTests {
    @Test(arguments: PlantedBug.allCases)
    func aBuildWithoutTheTraitHasEveryClause(bug: PlantedBug) {
        #expect(!bug.plant())
        #expect(!isPlanted(bug))
    }
}
