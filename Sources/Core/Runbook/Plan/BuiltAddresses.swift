import Domain

/// The outputs of the steps that have succeeded.
package typealias StepOutputs = [StepID: [String: String]]

// The endpoints and DNS values of a cold region that are known only when steps have built it.
extension Plan {
    /// The plan with each cold region's outputs filled in. Addresses that lack an output are left out.
    package func built(with outputs: [RegionID: StepOutputs]) -> Plan {
        var plan: Plan = self
        for (index, region) in regions.enumerated() where region.isCold {
            let own: StepOutputs = outputs[region.id] ?? [:]
            plan.regions[index].endpoints = region.endpoints.compactMapValues { $0.filled(with: own) }
            for group in dns.indices {
                for (place, record) in dns[group].records.enumerated() {
                    let written: [String] = record.values[region.id] ?? []
                    let values: [String] = written.compactMap { $0.filled(with: own) }
                    plan.dns[group].records[place].values[region.id] = values.count == written.count ? values : nil
                }
            }
        }
        return plan
    }

    /// The region's endpoints and DNS values for which an output is missing.
    package func unknownAddresses(of region: RegionID, given outputs: StepOutputs) -> [String] {
        addresses(of: region).filter { $0.filled(with: outputs) == nil }
    }

    /// Why the step's outputs cannot become the region's addresses; `nil` if they can.
    package func defect(in outputs: StepOutputs, of step: Step, building region: RegionID) -> String? {
        let used: [TemplatePath] = addresses(of: region).flatMap(\.templatePaths)
        for name in step.outputs where used.contains(.output(step.id, name)) {
            guard let value = outputs[step.id]?[name], !value.isEmpty else {
                return
                    "it gave no output \(name), which is an address of \(region); let it print ::output \(name)=VALUE"
            }
            guard value.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !"\"{}\\".utf8.contains($0) }) else {
                return "its output \(name) is not an address; let it print one without spaces, quotes or braces"
            }
        }
        for record in dns.flatMap(\.records) {
            let values: [String] = (record.values[region] ?? []).compactMap { $0.filled(with: outputs) }
            if let wrong = values.first(where: { !record.accepts($0) }) {
                return
                    "its output makes \(wrong) the value of \(record.name), which is not valid for the type \(record.type.rawValue)"
            }
        }
        return nil
    }

    private func addresses(of region: RegionID) -> [String] {
        let endpoints: [String] = self.region(region)?.endpoints.values.sorted() ?? []
        return endpoints + dns.flatMap(\.records).flatMap { $0.values[region] ?? [] }
    }
}

extension ExecutionState {
    /// What its steps have output so far.
    package var outputs: StepOutputs {
        Dictionary(steps.map { ($0.step.id, $0.outputs) }, uniquingKeysWith: { first, _ in first })
    }
}

extension String {
    /// What it looks up; nothing if it is not a valid template.
    var templatePaths: [TemplatePath] { (try? Template(self))?.paths ?? [] }

    /// The text with step outputs filled in; `nil` if one is missing, or if it looks up anything else.
    func filled(with outputs: StepOutputs) -> String? {
        guard let template = try? Template(self) else { return self }
        var text: String = ""
        for part in template.parts {
            switch part {
            case .literal(let literal): text += literal
            case .value(let path):
                guard case .output(let step, let name) = path, let value = outputs[step]?[name] else { return nil }
                text += value
            }
        }
        return text
    }
}
