import ArgumentParser
import ClientProfiles

/// `--client NAME[@VERSION]`, for the commands that read the genesis of another client's network.
struct ClientOption: ParsableArguments {
    @Option(
        name: .customLong("client"),
        help: ArgumentHelp(
            "Apply the rules of this client instead of detecting it: besu, goquorum or geth, such as besu@25.4.",
            valueName: "name[@version]"),
        transform: { text in
            guard let profile = ClientProfile(text) else {
                throw ValidationError("expected besu, goquorum or geth, optionally followed by @ and a version number")
            }
            return profile
        })
    var profile: ClientProfile?
}
