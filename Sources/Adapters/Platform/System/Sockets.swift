package import CPlatform

/// The interface under the event loop, QUIC and the admin socket. `CPlatform.h` specifies the
/// calls; a failure is a negative error number.
package protocol Sockets: Sendable {
  /// Creates an epoll descriptor.
  func makePoll() -> Int32
  /// Adds a descriptor to a poll.
  func watch(_ poll: Int32, _ descriptor: Int32, _ interest: UInt32, _ tag: UInt64) -> Int32
  /// Changes the interest in a descriptor.
  func rewatch(_ poll: Int32, _ descriptor: Int32, _ interest: UInt32, _ tag: UInt64) -> Int32
  /// Removes a descriptor from a poll.
  func unwatch(_ poll: Int32, _ descriptor: Int32) -> Int32
  /// Waits for events and returns their number.
  func poll(
    _ poll: Int32, _ events: UnsafeMutablePointer<cplatform_event>, _ capacity: Int32,
    _ timeoutNanoseconds: Int64
  ) -> Int32
  /// Waits for one descriptor; 0 on timeout.
  func wait(_ descriptor: Int32, _ isWriting: Bool, _ timeoutNanoseconds: Int64) -> Int32
  /// Creates an event descriptor.
  func makeWaker() -> Int32
  /// Makes an event descriptor readable.
  func wake(_ descriptor: Int32) -> Int32
  /// Resets an event descriptor.
  func drain(_ descriptor: Int32) -> Int32
  /// Creates a signal descriptor.
  func openSignals(_ signals: UnsafePointer<Int32>?, _ count: Int) -> Int32
  /// Returns a pending signal, or 0.
  func nextSignal(_ descriptor: Int32) -> Int32
  /// Closes a descriptor.
  func close(_ descriptor: Int32) -> Int32
  /// Raises the descriptor limit and returns it.
  func raiseLimit(_ target: Int64) -> Int64
  /// Listens on a Unix socket.
  func listen(_ path: String, _ backlog: Int32) -> Int32
  /// Accepts a connection to a Unix socket.
  func accept(_ descriptor: Int32) -> Int32
  /// Connects to a Unix socket.
  func connect(_ path: String) -> Int32
  /// Returns the PID of a connection's server.
  func peerProcess(_ descriptor: Int32) -> Int32
  /// Writes to a connection.
  func send(_ descriptor: Int32, _ bytes: UnsafePointer<UInt8>?, _ count: Int) -> Int64
  /// Reads from a connection.
  func receive(_ descriptor: Int32, _ bytes: UnsafeMutablePointer<UInt8>?, _ capacity: Int) -> Int64
  /// Binds a UDP socket.
  func openDatagrams(
    _ address: UnsafeMutablePointer<cplatform_address>,
    _ options: UnsafePointer<cplatform_udp_options>,
    _ abilities: UnsafeMutablePointer<cplatform_udp_abilities>
  ) -> Int32
  /// Takes an entry of a UDP socket's error queue; 0 without one.
  func nextError(_ descriptor: Int32, _ error: UnsafeMutablePointer<cplatform_udp_error>) -> Int32
  /// Fills a receiver's slots and returns their number.
  func receiveDatagrams(_ receiver: OpaquePointer, _ descriptor: Int32) -> Int32
  /// Returns a filled slot.
  func datagrams(_ receiver: OpaquePointer, _ slot: Int) -> cplatform_datagrams
  /// Sends a burst of datagrams.
  func sendDatagrams(
    _ descriptor: Int32, _ source: UnsafePointer<cplatform_address>?, _ address: UnsafeRawPointer?,
    _ addressBytes: UInt32, _ bytes: UnsafePointer<UInt8>?, _ count: Int, _ segmentBytes: Int,
    _ isOffloaded: Bool
  ) -> Int64
  /// Binds a socket only to occupy its address, which is overwritten with the bound one. If it
  /// `isReusable`, connections in TIME_WAIT do not count.
  func reserve(_ address: inout cplatform_address, isTCP: Bool, isReusable: Bool) -> Int32
  /// Overwrites an address with the local one from which this host would reach it. Sends nothing.
  func findSource(_ address: inout cplatform_address) -> Int32
  /// Resolves a host name to the bytes of socket addresses. Blocks on DNS.
  func resolve(_ host: String) -> [[UInt8]]
}
