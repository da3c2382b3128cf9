internal import Primitives

/// The `at` statements of a generated whole-node scenario. Nodes are counted from 1, as in the
/// text, and times are in milliseconds.
///
/// Faults overlap at random, so each that another could prevent is marked `if safe`.
struct GeneratedFaults {
  /// A kind of fault, which may take several statements.
  enum Kind {
    case host(HostFault)
    case link(LinkFault)
    case dataLoss(DataLoss)
    case membership(MembershipChange)
  }

  /// A fault of a process, a disk or a clock, which loses no synced data.
  enum HostFault: CaseIterable {
    case kill, pause, stop, rollingRestart, powerLoss, blackout, clockJump
    case faultDuringRestart, faultAfterBlackout
    case failedSync, blackoutAfterFailedSync, fullDisk, allDisksFull, hungDisk
    case powerLossAfterSlowDisk, journalFlip, journalFlipEverywhere, journalFlipBesideStaleNode
  }

  /// A fault of the network.
  enum LinkFault: CaseIterable {
    case isolation, brokenLink, oneWayLink, deafNode, muteNode, delayStep
    /// Two sides that are as equal as possible.
    case split
    case threeWaySplit
    /// Two sides, and one node that reaches both.
    case bridge
  }

  /// A fault that destroys data of one node.
  enum DataLoss: CaseIterable {
    case wipe, interruptedRejoin, damagedRaftLog, flips, flipsWhileDown
  }

  /// An operator's change that is undone later, or needs no undoing.
  enum MembershipChange: CaseIterable {
    case demotion, validatorLeave, transfer
  }

  /// The time of a fault.
  private struct Window {
    let start: UInt64
    let length: UInt64

    var end: UInt64 { start + length }
  }

  /// The lengths of most faults.
  static let shortMilliseconds: ClosedRange<UInt64> = 100...3_000
  private static let longMilliseconds: UInt64 = 20_000

  private(set) var statements: [String] = []
  /// The time at which the last fault ends.
  private(set) var endMilliseconds: UInt64 = 0
  private let nodes: [Int]
  private let regions: [String]
  private let mayTargetLeader: Bool
  private let limitMilliseconds: UInt64
  /// The only node that may lose data, since the guarantees cover one at a time.
  private let victim: Int
  private var random: Xoshiro256

  /// Faults name only `nodes` and `regions`, and none lasts longer than the limit.
  init(
    nodes: [Int], regions: [String], mayTargetLeader: Bool, limitMilliseconds: UInt64, seed: UInt64
  ) {
    self.nodes = nodes
    self.regions = regions
    self.mayTargetLeader = mayTargetLeader
    self.limitMilliseconds = limitMilliseconds
    random = Xoshiro256(seed: seed)
    victim = random.pick(nodes)
  }

  /// Adds a few faults of a few kinds. The first is a long one, if the limit allows that.
  mutating func addRandomFaults() {
    // Only a long split shows whether agents leave a minority.
    if nodes.count > 2, limitMilliseconds > Self.longMilliseconds, random.chance(Ratio(1, in: 2)) {
      add(.split, in: pickWindow(mayBeLong: true))
    }
    let possibleKinds = possibleKinds
    let kinds = (0..<random.pick([1, 2, 4])).map { _ in random.pick(possibleKinds) }
    for index in 0..<random.pick([1, 2, 3, 5]) {
      let mayBeLong = index == 0 || random.chance(Ratio(1, in: 4))
      let window = pickWindow(mayBeLong: mayBeLong)
      switch random.pick(kinds) {
      case .host(let fault): add(fault, in: window)
      case .link(let fault): add(fault, in: window)
      case .dataLoss(let loss): add(loss, in: window)
      case .membership(let change): add(change, in: window)
      }
    }
  }

  /// Adds a short loss of data.
  mutating func add(_ loss: DataLoss) { add(loss, in: pickWindow(mayBeLong: false)) }

  /// Upgrades every node, one at a time.
  mutating func addRollingUpgrade() { addRolling("upgrade", from: pickStart()) }

  mutating func addJoin(of node: Int) { attempt("join \(node)", at: pickStart()) }

  mutating func addRemoval(of node: Int) {
    let start = pickStart()
    attempt("validators remove \(node)", at: start)
    attempt("remove \(node)", at: start + 2_000)
  }

  // MARK: Choices

  private var possibleKinds: [Kind] {
    var kinds = HostFault.allCases.map(Kind.host)
    guard nodes.count > 1 else { return kinds }
    var links = LinkFault.allCases
    if nodes.count < 3 { links.removeAll { $0 == .threeWaySplit || $0 == .bridge } }
    if nodes.count > 3 { links += [.split, .split] }
    kinds += (links + links).map(Kind.link)
    // A cluster of two cannot replace a disk.
    if nodes.count > 2 { kinds += DataLoss.allCases.map(Kind.dataLoss) }
    let changes = MembershipChange.allCases.map(Kind.membership)
    if nodes.count > 4 { kinds += changes + changes }
    return kinds
  }

  private mutating func pickStart() -> UInt64 { random.next(in: 1_000...5_000) }

  private mutating func pickWindow(mayBeLong: Bool) -> Window {
    guard mayBeLong, limitMilliseconds > Self.shortMilliseconds.upperBound else {
      // In a long run, a short fault can also hit late in a long one.
      let delay = random.next(in: 0...(limitMilliseconds - Self.shortMilliseconds.upperBound))
      return Window(start: pickStart() + delay, length: random.next(in: Self.shortMilliseconds))
    }
    return Window(
      start: pickStart(), length: random.next(in: (limitMilliseconds / 2)...limitMilliseconds))
  }

  /// Returns a node or the leader.
  private mutating func pickSingleTarget() -> String {
    mayTargetLeader && random.chance(Ratio(1, in: 3)) ? "leader" : "\(random.pick(nodes))"
  }

  /// Returns a node, the leader, a region or two nodes.
  private mutating func pickTarget() -> String {
    if !regions.isEmpty, random.chance(Ratio(1, in: 2)) { return random.pick(regions) }
    if nodes.count > 3, random.chance(Ratio(1, in: 6)) { return shuffledNodes().prefix(2).listed }
    return pickSingleTarget()
  }

  /// Returns a moment of the recovery that begins when a fault ends.
  private mutating func pickMoment(after window: Window) -> UInt64 {
    let spread: UInt64 = random.pick([20, 200, 1_000])
    return window.end + random.next(in: 1...spread)
  }

  private mutating func shuffledNodes() -> [Int] {
    var order = nodes
    random.shuffle(&order)
    return order
  }

  // MARK: Faults

  private mutating func add(_ fault: HostFault, in window: Window) {
    let order = shuffledNodes()
    let node = order[0]
    switch fault {
    case .kill: attempt("kill \(pickTarget())", in: window)
    case .pause: attempt("pause \(pickTarget())", in: window)
    case .stop: attempt("stop \(pickTarget())", in: window)
    case .rollingRestart: addRolling("stop", from: window.start)
    case .powerLoss: attempt("power loss \(pickTarget())", in: window)
    case .blackout: attempt("power loss all", in: window)
    case .clockJump: attempt("clock \(node) jump 1m", in: window)
    case .faultDuringRestart:
      attempt("kill \(node)", in: window)
      interruptRecovery(of: node, after: window)
    case .faultAfterBlackout:
      attempt("power loss all", in: window)
      interruptRecovery(of: node, after: window)
    case .failedSync: attempt("fail sync \(pickSingleTarget())", in: window)
    case .blackoutAfterFailedSync:
      attempt("fail sync \(node)", in: window)
      attempt("power loss all", in: Window(start: window.end + 1_000, length: 200))
    case .fullDisk: attempt("full disk \(pickSingleTarget())", in: window)
    case .allDisksFull: attempt("full disk all", in: window)
    case .hungDisk: attempt("hung disk \(pickSingleTarget())", in: window)
    case .powerLossAfterSlowDisk:
      attempt("slow disk \(node) 200ms", in: window)
      attempt("power loss \(node)", in: Window(start: window.end, length: 500))
    case .journalFlip: flipJournals(of: "\(node)", inBlackout: window, starting: [node])
    case .journalFlipEverywhere: flipJournals(of: "all", inBlackout: window, starting: [node])
    case .journalFlipBesideStaleNode:
      // The first nodes to return are one that missed writes and one whose copy of them is damaged.
      attempt("kill \(order[order.count - 1])", at: window.start)
      flipJournals(
        of: "\(node)", inBlackout: Window(start: window.end, length: 3_000),
        starting: [node] + order.dropFirst().suffix(1))
    }
  }

  private mutating func add(_ fault: LinkFault, in window: Window) {
    let order = shuffledNodes()
    switch fault {
    case .isolation: attempt("isolate \(pickTarget())", in: window)
    case .brokenLink: partition(order.prefix(2), into: 2, in: window)
    case .oneWayLink: inject("cut \(order[0]) -> \(order[1])", in: window)
    case .deafNode: attempt("cut others -> \(pickSingleTarget())", in: window)
    case .muteNode: attempt("cut \(pickSingleTarget()) -> others", in: window)
    case .delayStep: inject("slow network \(random.pick([50, 200, 200, 500]))ms", in: window)
    case .split: partition(order[...], into: 2, in: window)
    case .threeWaySplit: partition(order[...], into: 3, in: window)
    case .bridge: partition(order.dropFirst(), into: 2, in: window)
    }
  }

  private mutating func add(_ loss: DataLoss, in window: Window) {
    switch loss {
    case .wipe: attempt("wipe \(victim)", in: window)
    case .interruptedRejoin:
      attempt("rejoin \(victim)", in: window)
      attempt("power loss \(victim)", in: Window(start: pickMoment(after: window), length: 200))
    case .damagedRaftLog:
      attempt("damage \(victim)", at: window.start)
      attempt("kill \(victim)", in: window)
    case .flips:
      for _ in 1...2 { attempt("flip \(victim)", at: window.start) }
    case .flipsWhileDown:
      attempt("power loss \(victim)", in: window)
      add(.flips, in: window)
      attempt("power loss \(victim)", in: Window(start: pickMoment(after: window), length: 200))
    }
  }

  private mutating func add(_ change: MembershipChange, in window: Window) {
    switch change {
    case .demotion:
      attempt("role \(victim) learner", at: window.start)
      attempt("role \(victim) voter", at: window.end + 1_000)
    case .validatorLeave:
      attempt("validators remove \(victim)", at: window.start)
      attempt("validators add \(victim)", at: window.end + 1_000)
    case .transfer: attempt("transfer", at: window.start)
    }
  }

  /// Restarts every node in turn, with a fault that takes a node and a duration.
  private mutating func addRolling(_ fault: String, from start: UInt64) {
    let interval: UInt64 = random.pick([500, 1_000])
    for (index, node) in shuffledNodes().enumerated() {
      attempt("\(fault) \(node)", in: Window(start: start + UInt64(index) * interval, length: 300))
    }
  }

  private mutating func interruptRecovery(of node: Int, after window: Window) {
    let faults: [(name: String, length: UInt64)] = [
      ("power loss", 200), ("kill", 10), ("fail sync", 500), ("full disk", 1_000),
      ("hung disk", 1_000),
    ]
    let fault = random.pick(faults)
    let start = pickMoment(after: window)
    attempt("\(fault.name) \(node)", in: Window(start: start, length: fault.length))
  }

  /// Cuts all power, corrupts the last write to each journal, and starts some nodes at once.
  private mutating func flipJournals(of target: String, inBlackout window: Window, starting: [Int])
  {
    attempt("power loss all", in: window)
    for journal in HardwareFault.journals {
      attempt("flip \(target) newest \(journal)", at: window.start)
    }
    for node in starting { attempt("start \(node)", at: window.start) }
  }

  /// Deals some nodes out to the sides of a partition.
  private mutating func partition(_ members: ArraySlice<Int>, into count: Int, in window: Window) {
    let sides = (0..<count).map { side in
      members.enumerated().filter { $0.offset % count == side }.map(\.element).listed
    }
    inject("partition \(sides.joined(separator: " | "))", in: window)
  }

  // MARK: Statements

  /// Adds a fault that nothing can prevent.
  private mutating func inject(_ fault: String, in window: Window) {
    append("\(fault) for \(window.length)ms", in: window)
  }

  /// Adds a fault that the run may skip.
  private mutating func attempt(_ fault: String, in window: Window) {
    append("\(fault) for \(window.length)ms if safe", in: window)
  }

  /// Adds an action without a duration that the run may skip.
  private mutating func attempt(_ action: String, at time: UInt64) {
    append("\(action) if safe", in: Window(start: time, length: 0))
  }

  private mutating func append(_ text: String, in window: Window) {
    statements.append("at \(window.start)ms \(text)")
    endMilliseconds = max(endMilliseconds, window.end)
  }
}
