import BridgeCommands
import ChannelCommands
import ChildChainCommands
import Commands
import CourtCommands
import DogecoinCommands
import DropInCommands
import EconomyCommands
import ForkCommands
import GatewayCommands
import PlasmaCommands
import ReserveCommands
import ShardCommands

/// The features of the program. This list and Package.swift are the only places outside a feature's folder that name it.
let features: [Feature] = [
    .economy, .childChains, .bridge, .court, .dogecoin, .channels, .plasma, .reserve, .shards, .gateway,
    .dropIn(forks: Feature.forkResets), .fork,
]
