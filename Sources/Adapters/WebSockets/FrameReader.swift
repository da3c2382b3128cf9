import CWslay
import Glibc

/// Reads one client's messages and produces the pong and close frames that the protocol requires
/// (RFC 6455 sections 5 and 7).
///
/// libwslay validates masks, fragments, sizes and UTF-8. On a protocol violation it queues a close
/// frame with the matching code and stops reading.
final class FrameReader {
  /// The read budget per socket and loop iteration, for fairness.
  private static let bytesPerTurnMax = 64 << 10
  /// The longest reason that fits in a close frame.
  private static let reasonBytesMax = 123
  /// The limit on fragments per message; each costs memory, however short it is.
  private static let fragmentsMax = 1_024

  private let descriptor: Int32
  private var context: OpaquePointer?
  /// Bytes received before the socket was handed over.
  private var buffered: [UInt8]
  private var budget = 0
  /// The number of non-final fragments of the current message.
  private var fragmentCount = 0
  private var messages: [[UInt8]] = []
  private var controlFrames: [UInt8] = []
  /// Whether the connection has reached EOF or failed.
  private(set) var isDisconnected = false

  init(_ descriptor: Int32, buffered: [UInt8], messageBytesMax: Int) {
    self.descriptor = descriptor
    self.buffered = buffered
    var callbacks = wslay_event_callbacks()
    callbacks.recv_callback = FrameReader.onReceive
    callbacks.send_callback = FrameReader.onSend
    callbacks.on_frame_recv_start_callback = FrameReader.onFrame
    callbacks.on_msg_recv_callback = FrameReader.onMessage
    let result = wslay_event_context_server_init(
      &context, &callbacks, Unmanaged.passUnretained(self).toOpaque())
    precondition(result == 0, "no memory for a WebSocket")
    wslay_event_config_set_max_recv_msg_length(context, UInt64(messageBytesMax))
  }

  deinit { wslay_event_context_free(context) }

  /// Whether there is buffered input, which epoll does not report.
  var hasBufferedInput: Bool { !buffered.isEmpty }
  /// Whether further input from the client will be processed.
  var isReadEnabled: Bool { wslay_event_get_read_enabled(context) != 0 }
  /// Whether the client has sent a close frame.
  var isClosedByClient: Bool { wslay_event_get_close_received(context) != 0 }
  /// Whether our close frame has been produced.
  var isClosed: Bool { wslay_event_get_close_sent(context) != 0 }

  /// Reads available input, up to the budget, and returns the complete text messages.
  func read() -> [[UInt8]] {
    budget = FrameReader.bytesPerTurnMax
    if isReadEnabled {
      let result = wslay_event_recv(context)
      encodeControlFrames()
      // For unparsable frames libwslay sends a close frame without a code; add 1002.
      if result != 0, controlFrames.suffix(2) == [0x88, 0] {
        controlFrames.removeLast()
        controlFrames += [2, 0x03, 0xEA]
      }
    } else {
      discard()
    }
    defer { messages = [] }
    return messages
  }

  /// Removes and returns the control frames to send to the client.
  func takeControlFrames() -> [UInt8] {
    defer { controlFrames = [] }
    return controlFrames
  }

  /// Queues a close frame.
  func close(_ code: UInt16, _ reason: String) {
    var reason = reason
    while reason.utf8.count > FrameReader.reasonBytesMax { reason.removeLast() }
    let bytes = Array(reason.utf8)
    // Fails harmlessly if a close frame is already queued.
    _ = wslay_event_queue_close(context, code, bytes, bytes.count)
    encodeControlFrames()
  }

  private func encodeControlFrames() {
    if wslay_event_want_write(context) != 0 { _ = wslay_event_send(context) }
  }

  /// Drains unwanted input: closing a socket with unread bytes resets the connection, which can
  /// discard the last output.
  private func discard() {
    withUnsafeTemporaryAllocation(byteCount: 4_096, alignment: 1) { bytes in
      while budget > 0, receive(into: bytes) != nil {}
    }
  }

  /// Reads some bytes; `nil` if none are available or the connection has ended.
  private func receive(into buffer: UnsafeMutableRawBufferPointer) -> Int? {
    if !buffered.isEmpty {
      let count = min(buffered.count, buffer.count)
      buffer.copyBytes(from: buffered.prefix(count))
      buffered.removeFirst(count)
      return count
    }
    guard budget > 0, !isDisconnected else { return nil }
    while true {
      let count = recv(descriptor, buffer.baseAddress, buffer.count, Int32(MSG_DONTWAIT))
      if count > 0 {
        budget -= count
        return count
      }
      if count < 0 && errno == EINTR { continue }
      isDisconnected = count == 0 || errno != EAGAIN
      return nil
    }
  }

  // MARK: libwslay callbacks

  private static func reader(_ context: UnsafeMutableRawPointer?) -> FrameReader? {
    context.map { Unmanaged<FrameReader>.fromOpaque($0).takeUnretainedValue() }
  }

  private static let onReceive: wslay_event_recv_callback = { context, buffer, count, _, user in
    let bytes = UnsafeMutableRawBufferPointer(start: buffer, count: count)
    if let received = reader(user)?.receive(into: bytes) { return received }
    wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK.rawValue)
    return -1
  }

  private static let onSend: wslay_event_send_callback = { _, bytes, count, _, user in
    reader(user)?.controlFrames.append(contentsOf: UnsafeBufferPointer(start: bytes, count: count))
    return count
  }

  private static let onFrame: wslay_event_on_frame_recv_start_callback = { context, frame, user in
    // Control frames may be interleaved with a message's fragments.
    guard let frame = frame?.pointee, frame.opcode < 8, let reader = reader(user) else { return }
    reader.fragmentCount = frame.fin == 0 ? reader.fragmentCount + 1 : 0
    if reader.fragmentCount >= fragmentsMax { failConnection(WSLAY_CODE_MESSAGE_TOO_BIG, context) }
  }

  /// Queues a close frame in response to invalid input, and stops reading.
  private static func failConnection(_ code: wslay_status_code, _ context: OpaquePointer?) {
    _ = wslay_event_queue_close(context, UInt16(code.rawValue), nil, 0)
    wslay_event_shutdown_read(context)
  }

  private static let onMessage: wslay_event_on_msg_recv_callback = { context, message, user in
    guard let message = message?.pointee, let reader = reader(user) else { return }
    switch UInt32(message.opcode) {
    case WSLAY_TEXT_FRAME.rawValue:
      reader.messages.append(
        Array(UnsafeBufferPointer(start: message.msg, count: message.msg_length)))
    case WSLAY_BINARY_FRAME.rawValue: failConnection(WSLAY_CODE_UNSUPPORTED_DATA, context)
    default: break
    }
  }
}
