package import Commands

extension Feature {
    /// A one-way bridge from Dogecoin, whose headers the court verifies.
    package static var dogecoin: Feature {
        let summary: String =
            "A bridge mints for a Dogecoin payment, and the court rejects a forged block. Under a minute."
        return Feature(
            commands: [FeatureCommand(DogecoinCommand.self, in: "Court")],
            demos: [Demo("dogecoin", summary: summary) { try await DogecoinDemo($0).run() }])
    }
}
