/// The kernel's state of a TCP connection. It has the layout of the socket option `TCPState.option`.
package struct TCPState: Sendable {
    #if canImport(Darwin)
        private let info: tcp_connection_info

        package static let option: Int32 = TCP_CONNECTION_INFO
        /// The option for the idle time before the first keepalive probe.
        package static let keepaliveIdleOption: Int32 = TCP_KEEPALIVE

        /// macOS reports neither unanswered probes nor the time of the last acknowledgment.
        package func isUnacknowledged(for duration: Duration) -> Bool? { nil }
    #else
        private let info: tcp_info

        /// A congested link is silent while TCP backs off, so it is allowed this many retransmission timeouts.
        private static let timeoutsAllowed: Int64 = 4
        private static let allowanceMax: Duration = .seconds(5)

        package static let option: Int32 = TCP_INFO
        /// The option for the idle time before the first keepalive probe.
        package static let keepaliveIdleOption: Int32 = TCP_KEEPIDLE

        /// Whether a retransmission or a probe is unanswered, and nothing was acknowledged for `duration` plus
        /// the allowance. Nil under an emulator that leaves out the times.
        package func isUnacknowledged(for duration: Duration) -> Bool? {
            guard info.tcpi_rto > 0 else { return nil }
            let isWaiting: Bool = info.tcpi_retransmits > 0 || info.tcpi_probes > 0
            // The timeout of RFC 6298. `tcpi_rto` includes the backoff.
            let timeout: Int64 = Int64(info.tcpi_rtt) + 4 * Int64(info.tcpi_rttvar)
            let allowance: Duration = min(.microseconds(timeout * Self.timeoutsAllowed), Self.allowanceMax)
            return isWaiting && Duration.milliseconds(info.tcpi_last_ack_recv) >= duration + allowance
        }
    #endif
}
