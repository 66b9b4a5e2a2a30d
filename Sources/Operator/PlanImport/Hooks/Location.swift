// A hook runs on the plan's host. A document may say anywhere around a command that it is meant for another.
extension Markdown {
    /// The lines in and around the procedure that may say where its commands run, in order.
    func locations(in procedure: Procedure) -> [Int] {
        let headings: [Block] = procedure.ancestors.compactMap(\.heading)
        return procedure.lines.union((headings + procedure.context).flatMap(\.lines)).sorted().filter { line in
            (isCode(at: line) ? lines[line].shellComment : Phrase(lines[line]))?.has(Self.places) == true
                || lines[line].lowercased().split(whereSeparator: " *(".contains).contains("on")
                || isCode(at: line) && Phrase(lines[line]).has(Self.switches)
        }
    }

    private static let places: Terms = """
        against inside ssh log_in log_into login connect host* server* node* machine* vm instance* cluster* region*
        site environment* account directory folder staging secondary standby replica* bastion laptop locally
        """
    /// Commands that change where later ones take effect.
    private static let switches: Terms = "ssh context kubeconfig workspace login config_set account_set"
}
