import Domain

/// The shell code that sets up one host's database server: `find_server`, `set_up_server` and `is_primary`.
struct ServerSteps {
    let functions: HostScript
    /// The lines that assign their variables. The first begins with `application=`, by which later commands find them.
    let variables: [String]

    init(functions: HostScript, variables: [KeyValuePairs<String, String>]) {
        self.functions = functions
        self.variables = variables.map { $0.map { "\($0.key)=\(ShellText.word($0.value))" }.joined(separator: " ") }
    }
}
