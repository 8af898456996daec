/// Waits. Clients and the launcher poll processes and sockets that cannot call back; every caller has a deadline.
package func pause(_ duration: Duration) async {
    // A cancelled wait ends early, which is what its caller wants then.
    try? await Task.sleep(for: duration)
}
