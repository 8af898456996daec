/// How a user selects a network on the command line, so that advice can be pasted.
package struct NetworkLocation: Sendable {
    /// Such as ["--dir", "net"]. Empty if commands find the network without options.
    var options: [String] = []
    /// The path of the chain from the root chain, such as "shop/till". Nil for the root chain.
    package var child: String?
    package var supervisor: Supervisor = .init(.launcher)

    /// `arguments` as a command for this network: "firetower down --dir 'my net'".
    package func command(_ arguments: String) -> String {
        let selection: [String] = options + (child.map { ["--child", $0] } ?? [])
        return ([Invocation.alone(arguments)] + selection.map(Invocation.quoted)).joined(separator: " ")
    }
}

extension NetworkLocation {
    package init(directory: String) {
        let (top, child): (String, String?) = NetworkFolder(directory).place
        self.init(options: top == Invocation.usualDirectory ? [] : ["--dir", top], child: child)
    }
}
