/// The interface to the calling process, its host, and other processes.
package protocol Processes: Sendable {
  /// The caller's PID.
  var currentID: Int32 { get }
  /// The running program's file, or the kernel's link to it once it was replaced or removed.
  var executable: String { get }
  var cpuCount: Int { get }
  var memoryBytes: UInt64 { get }

  /// Returns an environment variable.
  func variable(_ name: String) -> String?
  /// Returns the path of the working directory, which need not be UTF-8.
  func workingDirectory() throws(Errno) -> [UInt8]
  /// Borrows an open descriptor, such as a standard stream.
  func file(descriptor: Int32) -> any OpenFile
  /// Starts a child and returns its PID.
  func start(_ launch: ProcessLaunch) throws -> Int32
  /// Sends a signal as `kill(2)` does; returns an error number, or 0.
  @discardableResult func send(signal: Int32, to process: Int32) -> Int32
  /// Returns the wait status of a child that has exited, once; otherwise `nil`.
  @discardableResult func reap(_ process: Int32, waiting: Bool) -> Int32?
  /// Blocks the default action of signals in this thread and those that it starts later.
  func block(signals: [Int32])
  /// Waits for one of the blocked signals; `nil` on timeout.
  func nextSignal(of signals: [Int32], milliseconds: Int) -> (signal: Int32, isFromKernel: Bool)?
}
