import Domain

extension Plan {
    /// The steps run one after another, because they may share a repository. One that fails does not cost the others.
    package func runbook(for upkeep: BackupUpkeep, in regions: [RegionID], among agents: [HookAgent]) -> [Step] {
        let named: [BackupName] = scenarios.flatMap(\.runbook).compactMap(\.action.backup)
        var steps: [Step] = []
        for region in regions {
            for backup in (checkedBackups + named).unique {
                let action: Action = upkeep.action(on: backup, in: region)
                guard let hook = action.hook, agents.contains(where: { $0.has(hook, in: region) == true }) else {
                    continue
                }
                let name = StepID(regions.count == 1 ? "\(backup)" : "\(backup)-\(region)")
                let isUsable: Bool =
                    name.isWellFormed && !name.rawValue.contains(".") && !steps.contains { $0.id == name }
                steps.append(
                    Step(
                        id: isUsable ? name : StepID("\(upkeep.name)-\(steps.count + 1)"),
                        action: action,
                        needs: steps.suffix(1).map(\.id),
                        timeout: .seconds(6 * 3600),
                        onFailure: .continue,
                        outputs: upkeep == .take ? ["backup"] : []
                    )
                )
            }
        }
        return steps
    }
}

extension BackupUpkeep {
    fileprivate func action(on backup: BackupName, in region: RegionID) -> Action {
        var parameters: Parameters = ["region": .text(region.rawValue), "backup": .text(backup.rawValue)]
        switch self {
        case .take: break
        case .expire(let isPreview):
            (parameters[Key.expiresOnly], parameters[Key.preview]) = (.flag(true), .flag(isPreview))
        case .discard(let copy, let deletesKept, let isPreview):
            (parameters[BackupAction.copy], parameters["everywhere"]) = (.text(Self.everyCopy), .flag(true))
            (parameters[Key.deletesKept], parameters[Key.preview]) = (.flag(deletesKept), .flag(isPreview))
            parameters[Key.onlyCopy] = copy.map { .text(Template.escaping($0)) }
        }
        return Action(uses: Use(.agent(isForEachRegion ? .backup(.discard) : .backupTake)), with: parameters)
    }
}
