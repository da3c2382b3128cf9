internal import CPlatform
internal import Glibc

/// The operating system's sockets.
struct HostSockets: Sockets {
  func makePoll() -> Int32 { cplatform_poll_create() }

  func watch(_ poll: Int32, _ descriptor: Int32, _ interest: UInt32, _ tag: UInt64) -> Int32 {
    cplatform_poll_add(poll, descriptor, interest, tag)
  }

  func rewatch(_ poll: Int32, _ descriptor: Int32, _ interest: UInt32, _ tag: UInt64) -> Int32 {
    cplatform_poll_modify(poll, descriptor, interest, tag)
  }

  func unwatch(_ poll: Int32, _ descriptor: Int32) -> Int32 {
    cplatform_poll_remove(poll, descriptor)
  }

  func poll(
    _ poll: Int32, _ events: UnsafeMutablePointer<cplatform_event>, _ capacity: Int32,
    _ timeoutNanoseconds: Int64
  ) -> Int32 { cplatform_poll_wait(poll, events, capacity, timeoutNanoseconds) }

  func wait(_ descriptor: Int32, _ isWriting: Bool, _ timeoutNanoseconds: Int64) -> Int32 {
    cplatform_wait(descriptor, isWriting, timeoutNanoseconds)
  }

  func makeWaker() -> Int32 { cplatform_wake_create() }

  func wake(_ descriptor: Int32) -> Int32 { cplatform_wake_signal(descriptor) }

  func drain(_ descriptor: Int32) -> Int32 { cplatform_wake_drain(descriptor) }

  func openSignals(_ signals: UnsafePointer<Int32>?, _ count: Int) -> Int32 {
    cplatform_signals_create(signals, count)
  }

  func nextSignal(_ descriptor: Int32) -> Int32 { cplatform_signals_next(descriptor) }

  func close(_ descriptor: Int32) -> Int32 { cplatform_close(descriptor) }

  func raiseLimit(_ target: Int64) -> Int64 { cplatform_descriptors_raise(target) }

  func listen(_ path: String, _ backlog: Int32) -> Int32 { cplatform_local_listen(path, backlog) }

  func accept(_ descriptor: Int32) -> Int32 { cplatform_local_accept(descriptor) }

  func connect(_ path: String) -> Int32 { cplatform_local_connect(path) }

  func peerProcess(_ descriptor: Int32) -> Int32 { cplatform_local_peer(descriptor) }

  func send(_ descriptor: Int32, _ bytes: UnsafePointer<UInt8>?, _ count: Int) -> Int64 {
    cplatform_local_send(descriptor, bytes, count)
  }

  func receive(_ descriptor: Int32, _ bytes: UnsafeMutablePointer<UInt8>?, _ capacity: Int) -> Int64
  { cplatform_local_receive(descriptor, bytes, capacity) }

  func openDatagrams(
    _ address: UnsafeMutablePointer<cplatform_address>,
    _ options: UnsafePointer<cplatform_udp_options>,
    _ abilities: UnsafeMutablePointer<cplatform_udp_abilities>
  ) -> Int32 { cplatform_udp_open(address, options, abilities) }

  func nextError(_ descriptor: Int32, _ error: UnsafeMutablePointer<cplatform_udp_error>) -> Int32 {
    cplatform_udp_next_error(descriptor, error)
  }

  func receiveDatagrams(_ receiver: OpaquePointer, _ descriptor: Int32) -> Int32 {
    cplatform_receiver_fill(receiver, descriptor)
  }

  func datagrams(_ receiver: OpaquePointer, _ slot: Int) -> cplatform_datagrams {
    cplatform_receiver_slot(receiver, slot)
  }

  func sendDatagrams(
    _ descriptor: Int32, _ source: UnsafePointer<cplatform_address>?, _ address: UnsafeRawPointer?,
    _ addressBytes: UInt32, _ bytes: UnsafePointer<UInt8>?, _ count: Int, _ segmentBytes: Int,
    _ isOffloaded: Bool
  ) -> Int64 {
    cplatform_udp_send(
      descriptor, source, address, addressBytes, bytes, count, segmentBytes, isOffloaded)
  }

  func reserve(_ address: inout cplatform_address, isTCP: Bool, isReusable: Bool) -> Int32 {
    var length = address.length
    var yes = Int32(1)
    return withUnsafeMutablePointer(to: &address.bytes) { bytes in
      let address = UnsafeMutableRawPointer(bytes).assumingMemoryBound(to: sockaddr.self)
      let family = Int32(address.pointee.sa_family)
      let type = isTCP ? SOCK_STREAM : SOCK_DGRAM
      let descriptor = socket(family, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), 0)
      guard descriptor >= 0 else { return -errno }
      let size = socklen_t(MemoryLayout<Int32>.size)
      if isReusable { setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, size) }
      if family == AF_INET6 { setsockopt(descriptor, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &yes, size) }
      guard bind(descriptor, address, length) == 0, getsockname(descriptor, address, &length) == 0
      else {
        defer { _ = close(descriptor) }
        return -errno
      }
      return descriptor
    }
  }

  func findSource(_ address: inout cplatform_address) -> Int32 {
    var length = address.length
    return withUnsafeMutablePointer(to: &address.bytes) { bytes in
      let address = UnsafeMutableRawPointer(bytes).assumingMemoryBound(to: sockaddr.self)
      let type = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue)
      let descriptor = socket(Int32(address.pointee.sa_family), type, 0)
      guard descriptor >= 0 else { return -errno }
      defer { _ = close(descriptor) }
      guard Glibc.connect(descriptor, address, length) == 0,
        getsockname(descriptor, address, &length) == 0
      else { return -errno }
      return 0
    }
  }

  func resolve(_ host: String) -> [[UInt8]] {
    var hints = addrinfo()
    // Otherwise every address is returned once per socket type.
    hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
    var head: UnsafeMutablePointer<addrinfo>?
    guard getaddrinfo(host, nil, &hints, &head) == 0, let head else { return [] }
    defer { freeaddrinfo(head) }
    return sequence(first: head.pointee) { $0.ai_next?.pointee }.map {
      Array(UnsafeRawBufferPointer(start: $0.ai_addr, count: Int($0.ai_addrlen)))
    }
  }
}
