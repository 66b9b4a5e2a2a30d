import Domain

/// 3.15: overloaded controllers alone close no fence.
struct OverloadClosesNoFence: Checker {
    let rule: String = "3.15"
    private var hasHadOverload: Bool = false
    private var hasOtherCause: Bool

    init(_ setting: Setting) { hasOtherCause = setting.network.loss > 0 || setting.network.longDelays > 0 }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .faultBegan(.controllerOverloaded): hasHadOverload = true
        case .faultBegan, .stormEnded: hasOtherCause = true
        case .journalled(let record):
            if case .failover(.proposalOpened(let proposal)) = record.event, proposal.cause.operatorRequest != nil {
                hasOtherCause = true
            }
        case .fenceClosed(let application, _, let agent) where hasHadOverload && !hasOtherCause:
            return "the fence of \(agent) for \(application) has closed, although the controllers were only overloaded"
        default: break
        }
        return nil
    }
}
