import ArgumentParser

/// The commands that set up a cluster and its certificate authority.
package enum SetupCommands {
    /// In the order in which the help lists them.
    package static let all: [any ParsableCommand.Type] = [
        InitCommand.self, DeployCommand.self, CheckCommand.self, AddApplicationCommand.self,
        RemoveApplicationCommand.self,
        AddHostCommand.self, AddControllersCommand.self, RenderStackCommand.self, RenderManifestsCommand.self,
        PKICommand.self, ChangeAddressCommand.self, RotateSecretCommand.self, UninstallCommand.self,
    ]
}
