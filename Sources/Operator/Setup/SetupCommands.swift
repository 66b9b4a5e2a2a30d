import ArgumentParser

/// The commands that set up a cluster and its certificate authority.
package enum SetupCommands {
    /// In the order in which the help lists them. The command for `monitoring` also knows standalone plans.
    package static func all(with monitoring: any ParsableCommand.Type) -> [any ParsableCommand.Type] {
        [
            InitCommand.self, DeployCommand.self, CheckCommand.self, monitoring, AddStandbyCommand.self,
            AddApplicationCommand.self, RemoveApplicationCommand.self, AddHostCommand.self, AddControllersCommand.self,
            RenderBundlesCommand.self, RenderStackCommand.self, RenderManifestsCommand.self, PKICommand.self,
            ChangeAddressCommand.self, RotateSecretCommand.self, UninstallCommand.self,
        ]
    }
}
