internal import CPlatform
internal import Glibc
internal import Platform
internal import Reactor

/// The system calls for polls, events, signals and Unix sockets.
struct VirtualSockets: Sockets {
  let kernel: VirtualKernel

  func object<Kind: Descriptor>(_ descriptor: Int32, _ kind: Kind.Type) -> Kind {
    guard let object = kernel.process.descriptors[descriptor] as? Kind else {
      preconditionFailure("descriptor \(descriptor) is no \(kind)")
    }
    return object
  }

  func close(_ descriptor: Int32) -> Int32 {
    kernel.process.descriptors.removeValue(forKey: descriptor)?.close(kernel) == nil ? -EBADF : 0
  }

  func raiseLimit(_ target: Int64) -> Int64 { target }
  func resolve(_ host: String) -> [[UInt8]] { [] }

  // MARK: Waiting

  func makePoll() -> Int32 { kernel.process.add(Poll()) }

  func watch(_ poll: Int32, _ descriptor: Int32, _ interest: UInt32, _ tag: UInt64) -> Int32 {
    let poll = object(poll, Poll.self)
    let watched = object(descriptor, Descriptor.self)
    poll.watches.append((descriptor, watched, interest | CPLATFORM_HANGUP | CPLATFORM_FAILED, tag))
    watched.pollWaiters = poll.waiters
    return 0
  }

  func rewatch(_ poll: Int32, _ descriptor: Int32, _ interest: UInt32, _ tag: UInt64) -> Int32 {
    _ = unwatch(poll, descriptor)
    return watch(poll, descriptor, interest, tag)
  }

  func unwatch(_ poll: Int32, _ descriptor: Int32) -> Int32 {
    object(poll, Poll.self).watches.removeAll { $0.number == descriptor }
    return 0
  }

  func poll(
    _ poll: Int32, _ events: UnsafeMutablePointer<cplatform_event>, _ capacity: Int32,
    _ timeoutNanoseconds: Int64
  ) -> Int32 {
    let poll = object(poll, Poll.self)
    let deadline = deadline(after: timeoutNanoseconds)
    var count = 0
    kernel.scheduler.preempt()
    kernel.scheduler.wait(on: poll.waiters, until: deadline) {
      for watch in poll.watches where count < capacity && !watch.descriptor.isClosed {
        events[count] = cplatform_event(
          tag: watch.tag, readiness: watch.descriptor.readiness & watch.interest)
        if events[count].readiness != 0 { count += 1 }
      }
      return count > 0
    }
    return Int32(count)
  }

  func wait(_ descriptor: Int32, _ isWriting: Bool, _ timeoutNanoseconds: Int64) -> Int32 {
    let watched = object(descriptor, Descriptor.self)
    let isReady = kernel.scheduler.wait(
      on: watched.waiters, until: deadline(after: timeoutNanoseconds)
    ) {
      watched.readiness & (isWriting ? CPLATFORM_WRITABLE : CPLATFORM_READABLE) != 0
    }
    return isReady ? 1 : 0
  }

  private func deadline(after nanoseconds: Int64) -> UInt64 {
    nanoseconds < 0 ? .max : kernel.scheduler.now + UInt64(nanoseconds)
  }

  // MARK: Events and signals

  func makeWaker() -> Int32 { kernel.process.add(EventFlag()) }

  func wake(_ descriptor: Int32) -> Int32 {
    let flag = object(descriptor, EventFlag.self)
    flag.isSet = true
    flag.notify(kernel)
    kernel.scheduler.preempt()
    return 0
  }

  func drain(_ descriptor: Int32) -> Int32 {
    object(descriptor, EventFlag.self).isSet = false
    return 0
  }

  func openSignals(_ signals: UnsafePointer<Int32>?, _ count: Int) -> Int32 {
    kernel.process.add(kernel.process.signals)
  }

  func nextSignal(_ descriptor: Int32) -> Int32 {
    let queue = object(descriptor, SignalQueue.self)
    return queue.pending.isEmpty ? 0 : queue.pending.removeFirst()
  }

  // MARK: Unix sockets

  func listen(_ path: String, _ backlog: Int32) -> Int32 {
    port(path).map { kernel.ports.bind(UnixListener(), to: $0, in: kernel.process) } ?? -ENOENT
  }

  func accept(_ descriptor: Int32) -> Int32 {
    let listener = object(descriptor, UnixListener.self)
    return listener.backlog.isEmpty ? -EAGAIN : kernel.process.add(listener.backlog.removeFirst())
  }

  func connect(_ path: String) -> Int32 {
    guard let port = port(path), let listener = kernel.ports.listener(port) as? UnixListener else {
      return -ENOENT
    }
    let client = UnixStream()
    let server = UnixStream()
    client.peer = server
    server.peer = client
    client.peerProcess = kernel.ports.bindings[port]?.process.id ?? 0
    listener.backlog.append(server)
    listener.notify(kernel)
    return kernel.process.add(client)
  }

  func peerProcess(_ descriptor: Int32) -> Int32 { object(descriptor, UnixStream.self).peerProcess }

  func send(_ descriptor: Int32, _ bytes: UnsafePointer<UInt8>?, _ count: Int) -> Int64 {
    guard let peer = object(descriptor, UnixStream.self).peer else { return Int64(-EPIPE) }
    peer.input += UnsafeBufferPointer(start: bytes, count: count)
    peer.notify(kernel)
    return Int64(count)
  }

  func receive(_ descriptor: Int32, _ bytes: UnsafeMutablePointer<UInt8>?, _ capacity: Int) -> Int64
  {
    let stream = object(descriptor, UnixStream.self)
    let count = min(capacity, stream.input.count)
    bytes?.update(from: stream.input, count: count)
    stream.input.removeFirst(count)
    return count == 0 && stream.peer != nil ? Int64(-EAGAIN) : Int64(count)
  }

  private func port(_ path: String) -> PortTable.Port? {
    // The callers report a missing directory.
    (try? Files.status(of: Files.parent(of: path))).map { .unix($0.identity, Files.name(of: path)) }
  }
}
