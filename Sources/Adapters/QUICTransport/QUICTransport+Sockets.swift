import CPlatform
import CQUIC
import Glibc
internal import Platform
import Reactor

extension QUICTransport {
  /// Receive calls per readiness event, so that one busy socket cannot monopolize the loop.
  private static let fillsPerReadiness = 2
  /// The maximum retries of a call that fails with an earlier packet's error.
  private static let failuresPerCall = 8

  func socketIsReady(_ index: Int, _ readiness: Readiness) {
    let socket = sockets[index]
    if readiness.contains(.failed) { drainErrors(of: socket) }
    if readiness.contains(.writable) { resend(on: socket) }
    guard readiness.contains(.readable) || readiness.contains(.failed) else { return }
    var fills = 0
    var failures = 0
    while fills < QUICTransport.fillsPerReadiness {
      let count = System.sockets.receiveDatagrams(receiver, socket.descriptor)
      if count < 0, failures < QUICTransport.failuresPerCall {
        // The error is an ICMP message about an earlier packet; the queued datagrams are
        // unaffected.
        failures += 1
        drainErrors(of: socket)
        continue
      }
      guard count > 0 else { break }
      fills += 1
      let now = loop.refreshClock()
      for slot in 0..<Int(count) {
        let datagrams = System.sockets.datagrams(receiver, slot)
        receive(datagrams, on: socket, at: now)
      }
      deliverEvents()
      // The socket is drained; the next datagram makes it readable again.
      if count < QUICTransport.receiveSlots { break }
    }
  }

  private func receive(_ datagrams: cplatform_datagrams, on socket: UDPSocket, at now: UInt64) {
    guard let data = datagrams.data else { return }
    let path = ReturnPath(socket, datagrams)
    let size = max(1, datagrams.segment_bytes)
    var offset = 0
    while offset < datagrams.length {
      let count = min(size, datagrams.length - offset)
      counters.packetsIn += 1
      counters.bytesIn += UInt64(count)
      let packet = UnsafeBufferPointer(start: data + offset, count: count)
      if datagrams.truncated {
        counters.packetsDropped += 1
      } else {
        process(packet, path, at: now)
      }
      offset += count
    }
  }

  /// The result of sending a burst.
  enum SendOutcome {
    /// The burst was sent or lost.
    case done
    /// The send buffer is full; the burst is held until the socket is writable.
    case blocked
    /// The packets exceed the device's MTU; to QUIC they are lost.
    case tooLong
  }

  /// Sends a burst from the address given, or from the one that the kernel chooses.
  func send(
    _ bytes: UnsafeRawBufferPointer, segmentBytes: Int, on socket: UDPSocket,
    from source: cplatform_address?, to remote: UnsafeRawBufferPointer
  ) -> SendOutcome {
    guard socket.pendingBurst == nil else {
      // Only the second half of a split burst comes here; it is treated as lost.
      counters.sendFailures += 1
      return .blocked
    }
    var offset = 0
    var failures = 0
    while offset < bytes.count {
      let rest = UnsafeRawBufferPointer(rebasing: bytes[offset...])
      let sent = sendOnce(rest, segmentBytes: segmentBytes, on: socket, from: source, to: remote)
      if sent > 0 {
        offset += Int(sent)
        counters.bytesOut += UInt64(sent)
        counters.packetsOut += UInt64((Int(sent) + segmentBytes - 1) / segmentBytes)
      } else if sent == Int64(-EAGAIN) {
        socket.pendingBurst = UDPSocket.Burst(
          bytes: [UInt8](rest), segmentBytes: segmentBytes, remote: [UInt8](remote), source: source)
        watch(socket, for: [.readable, .writable])
        return .blocked
      } else if sent == Int64(-EIO), socket.segmentsOnSend {
        // This route's device lacks segmentation offload: split bursts in software from now on.
        socket.segmentsOnSend = false
      } else if sent == Int64(-EINTR) {
        continue
      } else if drainErrors(of: socket) > 0 || sent == Int64(-ECONNREFUSED),
        failures < (sent == Int64(-EMSGSIZE) ? 1 : QUICTransport.failuresPerCall)
      {
        // The call failed for an earlier packet, perhaps another peer's: this one was not tried.
        failures += 1
      } else {
        // To QUIC this is loss: unreachable, forbidden, too long, or a full device queue.
        counters.sendFailures += 1
        return isTooLong(sent, isSegmented: rest.count > segmentBytes) ? .tooLong : .done
      }
    }
    return .done
  }

  private func sendOnce(
    _ bytes: UnsafeRawBufferPointer, segmentBytes: Int, on socket: UDPSocket,
    from source: cplatform_address?, to remote: UnsafeRawBufferPointer
  ) -> Int64 {
    let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
    guard var source else {
      return System.sockets.sendDatagrams(
        socket.descriptor, nil, remote.baseAddress, UInt32(remote.count), start, bytes.count,
        segmentBytes, socket.segmentsOnSend)
    }
    return System.sockets.sendDatagrams(
      socket.descriptor, &source, remote.baseAddress, UInt32(remote.count), start, bytes.count,
      segmentBytes, socket.segmentsOnSend)
  }

  /// Some kernels return `EINVAL` for segments that exceed the device's MTU.
  private func isTooLong(_ result: Int64, isSegmented: Bool) -> Bool {
    result == Int64(-EMSGSIZE) || (result == Int64(-EINVAL) && isSegmented)
  }

  private func resend(on socket: UDPSocket) {
    guard let burst = socket.pendingBurst else { return }
    socket.pendingBurst = nil
    let outcome = burst.bytes.withUnsafeBytes { bytes in
      burst.remote.withUnsafeBytes { remote in
        send(
          bytes, segmentBytes: burst.segmentBytes, on: socket, from: burst.source, to: remote)
      }
    }
    switch outcome {
    case .done, .tooLong: watch(socket, for: .readable)
    case .blocked: break
    }
    loop.requestTurnEnd()
  }

  private func watch(_ socket: UDPSocket, for interest: Interest) {
    guard let registration = socket.registration else { return }
    do {
      try loop.modify(registration, interest: interest)
    } catch {
      preconditionFailure("epoll rejected a registered socket: \(error)")
    }
  }

  /// Responds to a datagram.
  func send(
    _ bytes: UnsafeRawBufferPointer, segmentBytes: Int, on path: ReturnPath
  ) -> SendOutcome {
    if path.isRelayed { return .done }
    return send(
      bytes, segmentBytes: segmentBytes, on: path.socket, from: path.source, to: path.remote)
  }

  /// Responds to a datagram with one packet that belongs to no connection.
  func sendSingle(
    _ length: Int64, from buffer: UnsafeMutablePointer<UInt8>, on path: ReturnPath
  ) {
    guard length > 0 else { return }
    _ = send(
      UnsafeRawBufferPointer(start: buffer, count: Int(length)), segmentBytes: Int(length),
      on: path)
  }
}
