import ArgumentParser

/// The commands behind an agent's built-in steps.
package enum StepCommands {
    package static var all: [any ParsableCommand.Type] {
        [DatabaseCommand.self, BackupCommand.self, ParameterCommand.self, ServiceCommand.self, FilesCommand.self]
    }
}
