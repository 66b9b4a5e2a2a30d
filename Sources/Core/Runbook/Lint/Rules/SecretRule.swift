import Domain

extension FindingCode {
    package static let secret: FindingCode = "secret"
}

/// A plan is shown, compared and journalled, so it must not hold secrets.
struct SecretRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let texts = context.uses.flatMap(\.texts)
        let webhooks = context.uses.filter { $0.kind as? ChannelKind == .webhook }.map { $0.path["with"]["url"] }
        let prose: Set<PlanPath> = Set(
            context.uses.filter { $0.kind as? StepKind == .manual }.flatMap(\.texts).map(\.path)
        )
        let ofHooks: Set<PlanPath> = Set(context.uses.flatMap(\.hookParameterPaths))
        return (texts + endpoints(context)).compactMap { text, path in
            let isWebhook = webhooks.contains(path)
            let keys = isWebhook && WebAddress(text)?.hasUserInfo != true ? "url_file" : Self.standardKeys
            let remedy: String =
                ofHooks.contains(path)
                ? "let the hook read it from a file, or pass an input with secret: true"
                : prose.contains(path)
                    ? "say where it is kept instead" : "put it into a file, and name that with \(keys)"
            let isProse: Bool = prose.contains(path)
            if let error = certainty(text, at: path) ?? (isProse ? nil : secret(inURL: text)) {
                return finding(.error, error, at: path, remedy)
            }
            if isWebhook, SecretURL.containsKey(text) {
                return finding(.warning, "seems to contain a key", at: path, remedy)
            }
            if SecretText.looksRandom(text) {
                return finding(.warning, "looks like a key or a token", at: path, remedy)
            }
            // No error: a plan that an earlier release has accepted must still run.
            return SecretDetector.findsSecret(in: text)
                ? finding(.warning, "seems to contain a password or a token", at: path, remedy) : nil
        }
    }

    private func certainty(_ text: String, at path: PlanPath) -> String? {
        if SecretText.isPrivateKey(text) { return "is a private key" }
        if SecretText.isCloudKey(text) { return "is the key of a cloud account" }
        if SecretText.isName(ofSecret: path) && !SecretText.isLookUp(text) { return "has the name of a secret" }
        return nil
    }

    private func secret(inURL text: String) -> String? {
        if SecretText.isInQuery(of: text) { return "has a secret in its query" }
        guard text.contains("://") else { return nil }
        let hasUser: Bool = WebAddress(text)?.hasUserInfo == true && !text.contains(/inputs\.[\w-]+ *\}\}@/)
        return hasUser ? "contains a user or a password" : nil
    }

    private func finding(_ severity: Finding.Severity, _ what: String, at path: PlanPath, _ remedy: String) -> Finding {
        let message = "\(what), which must not be in a plan; \(remedy)"
        return Finding(severity, .secret, at: path, message)
    }

    private static let standardKeys = "key_file, secret_file or credentials_file"

    private func endpoints(_ context: LintContext) -> [(text: String, path: PlanPath)] {
        context.plan.regions.flatMap { region in
            region.endpoints.sorted { $0.key < $1.key }.map { name, value in
                (value, PlanPath.root["regions"][region.id]["endpoints"][name])
            }
        }
    }
}
