import Glibc

/// A socket's FIFO queue of unsent frames, whose storage may be shared with other sockets.
struct OutputQueue {
  private var frames: [[UInt8]] = []
  /// The index of the next frame to send.
  private var head = 0
  /// The bytes of that frame already sent.
  private var sentCount = 0
  /// The total of unsent bytes.
  private(set) var byteCount = 0

  var isEmpty: Bool { byteCount == 0 }

  mutating func append(_ frame: [UInt8]) {
    guard !frame.isEmpty else { return }
    frames.append(frame)
    byteCount += frame.count
  }

  /// Writes as much as the kernel accepts; returns the byte count, or `nil` if the connection
  /// failed.
  mutating func write(to descriptor: Int32) -> Int? {
    let start = byteCount
    while head < frames.count {
      let count = frames[head].withUnsafeBytes { bytes in
        let remaining = UnsafeRawBufferPointer(rebasing: bytes[sentCount...])
        return send(
          descriptor, remaining.baseAddress, remaining.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
      }
      guard count >= 0 else {
        if errno == EINTR { continue }
        return errno == EAGAIN ? start - byteCount : nil
      }
      byteCount -= count
      sentCount += count
      if sentCount == frames[head].count { advance() }
    }
    return start
  }

  private mutating func advance() {
    // The frame may be shared, so release this reference immediately.
    frames[head] = []
    head += 1
    sentCount = 0
    if head == frames.count {
      // An idle socket holds no memory.
      frames = []
      head = 0
    } else if head >= 64 {
      frames.removeFirst(head)
      head = 0
    }
  }

  /// Drops all frames but a partially sent one, so that the next frame arrives as early as
  /// possible.
  mutating func removeUnsent() {
    let partial = sentCount > 0 ? frames[head] : []
    frames = partial.isEmpty ? [] : [partial]
    head = 0
    byteCount = partial.count - sentCount
  }
}
