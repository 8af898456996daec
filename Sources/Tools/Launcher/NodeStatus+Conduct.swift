import Configuration
import NodeAPI

extension [NodeStatus] {
    var conduct: CouncilConduct {
        CouncilConduct(
            compactMap { status in
                guard let watch = status.watch, let validators = status.conduct else { return nil }
                return (status.node.address, watch, validators)
            })
    }
}
