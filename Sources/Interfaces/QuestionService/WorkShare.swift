internal import ControlCore
internal import Crypto
internal import Primitives
internal import Records
internal import SwarmBackend

/// The questions that fall to one of an agent's processes.
///
/// Each process holds a lock, which ends with its lease when it dies. Rendezvous hashing over the
/// locks gives every node the same split without a write, and moves only the questions of a process
/// that comes or goes.
struct WorkShare {
  private static let processesMax = 64

  private var own: UInt64 = 0
  private var others: [UInt64] = []

  /// Reads the locks from the local control state. A process counts itself even if it has none.
  init(of worker: String?, _ agent: AgentID, _ control: any ControlBackend) {
    guard let name = worker.map({ Array($0.utf8) }),
      let slash = name.lastIndex(of: UInt8(ascii: "/"))
    else { return }
    let query = ControlQuery.locks(prefix: Array(name[...slash]), limit: Self.processesMax)
    guard case .locks(let locks, _) = control.readLocal(query).content else { return }
    own = Self.seed(name)
    for lock in locks where lock.name.bytes != name {
      // Another agent must not be able to take work away.
      guard case .lease(let lease?) = control.readLocal(.lease(lock.holder)).content,
        lease.owner == agent
      else { continue }
      others.append(Self.seed(lock.name.bytes))
    }
  }

  /// Whether the process is the only one.
  var isWhole: Bool { others.isEmpty }

  /// Whether a question falls to this process.
  func contains(_ question: QuestionID) -> Bool {
    guard !isWhole else { return true }
    let ownRank = Self.rank(question, own)
    return others.allSatisfy { Self.rank(question, $0) <= ownRank }
  }

  private static func seed(_ name: [UInt8]) -> UInt64 { SHA256.hash(name).words.0 }

  private static func rank(_ question: QuestionID, _ seed: UInt64) -> UInt64 {
    var generator = Xoshiro256(seed: question.fingerprint ^ seed)
    return generator.next()
  }
}

extension QuestionID {
  /// Its 128 bits, folded into 64.
  var fingerprint: UInt64 { high ^ low }
}
