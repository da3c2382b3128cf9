/// One stream of a connection. It is a class because several collections share its buffer and
/// state.
final class Stream {
  /// A stream's purpose, determined by its initiator and its first byte.
  enum Kind: Equatable {
    /// An outbound channel.
    case channelOut(Channel)
    /// An inbound unidirectional stream, before its first byte.
    case unknownIn
    /// An inbound channel.
    case channelIn(Channel)
    /// An outbound request.
    case requestOut
    /// An inbound request, before its first byte.
    case unknownRequest
    case requestIn
  }

  /// The first byte of a stream that carries one request.
  static let requestByte: UInt8 = 3

  /// The first byte of a channel's stream.
  static func firstByte(of channel: Channel) -> UInt8 {
    switch channel {
    case .control: 1
    case .bundles: 2
    case .consensus: 4
    }
  }

  /// The channel whose streams begin with a byte.
  static func channel(startingWith byte: UInt8) -> Channel? {
    Channel.allCases.first { firstByte(of: $0) == byte }
  }

  let id: Int64
  var kind: Kind
  var outgoing = SendBuffer()
  var incoming = FrameAssembler()
  /// No more will be appended; a FIN follows the last byte.
  var finishing = false
  var finishSent = false
  /// Whether this flush found the stream blocked by flow control.
  var isBlocked = false
  /// Whether a send returned `.full`, so that the owner awaits `writable`.
  var owesWritable = false
  /// Whether the owner gets no further events for this request.
  var hasEnded = false
  /// The peer's whole request, until its FIN shows that nothing follows.
  var pendingRequest: [UInt8]?
  var responseBytes = 0
  /// The time of the last new acknowledgement, or of a send with nothing in flight.
  var progressedAt: UInt64 = 0
  /// The last observed count of lost packets with this stream's data.
  private var losses = 0
  /// The sent offset when the last loss was observed.
  private var retransmitEnd: UInt64 = 0
  /// The deadline of an outbound request.
  var deadline: UInt64 = .max
  var silencePolicy = SilencePolicy.wait

  init(id: Int64, kind: Kind) {
    self.id = id
    self.kind = kind
  }

  /// Appends unframed bytes: the stream's kind.
  func append(bytes: [UInt8]) {
    for byte in bytes { outgoing.append(byte: byte) }
  }

  /// Whether bytes are in flight.
  var isUnacknowledged: Bool { outgoing.sent > outgoing.acknowledged }

  /// Records that bytes were handed to the QUIC layer.
  func markSent(_ count: Int, at now: UInt64) {
    if !isUnacknowledged { progressedAt = now }
    outgoing.markSent(count)
  }

  /// Whether lost bytes may still be unacknowledged, given the total count of lost packets.
  func isRetransmitting(after losses: Int) -> Bool {
    if losses != self.losses {
      self.losses = losses
      retransmitEnd = outgoing.sent
    }
    return outgoing.acknowledged < retransmitEnd
  }

  /// Whether data or a FIN is pending, even if flow or congestion control blocks it.
  var hasUnsent: Bool { outgoing.unsentBytes > 0 || (finishing && !finishSent) }

  var hasWork: Bool { !isBlocked && hasUnsent }
}
