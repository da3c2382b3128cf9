internal import Configuration
internal import Glibc
internal import LoadKit
internal import ProgramKit

/// A few words with a server, one after the other: what a comparison needs besides its load.
final class PlainTalk {
  private let descriptor: Int32
  private var heard: [UInt8] = []

  /// Connects.
  init(_ address: PlainAddress) throws {
    descriptor = address.connect()
    guard descriptor >= 0 else {
      throw FileError(operation: "connect", path: address.host, code: -descriptor)
    }
  }

  deinit { close(descriptor) }

  /// Says something and waits until the answer is whole, by what `isWhole` finds in all that came
  /// since the last one; `nil` when that takes too long or the server is gone.
  func ask(
    _ words: [UInt8], milliseconds: Int = 1_000, until isWhole: ([UInt8]) -> Bool
  ) -> [UInt8]? {
    let end = MonotonicClock.milliseconds + milliseconds
    var said = 0
    heard = []
    while MonotonicClock.milliseconds < end {
      var state = pollfd(
        fd: descriptor, events: Int16(said < words.count ? POLLOUT : POLLIN), revents: 0)
      guard poll(&state, 1, 20) > 0 else { continue }
      if said < words.count {
        let count = words.withUnsafeBytes { bytes in
          send(
            descriptor, bytes.baseAddress?.advanced(by: said), bytes.count - said,
            Int32(MSG_NOSIGNAL))
        }
        guard count > 0 else { return nil }
        said += count
        continue
      }
      var buffer = [UInt8](repeating: 0, count: 16 << 10)
      let count = recv(descriptor, &buffer, buffer.count, 0)
      guard count > 0 else { return nil }
      heard += buffer[..<count]
      if isWhole(heard) { return heard }
    }
    return nil
  }
}
