package import Histories

/// The observations of agents that name no consistency level and send no consistency token.
///
/// Instants are in nanoseconds, and nodes are counted from 0.
package struct DefaultsHistory: Sendable {
  /// An object that agents write to and read. It holds a set of items, which only grows.
  package struct Subject: Hashable, Sendable, CustomStringConvertible {
    /// The kind of a subject, which determines its items.
    package enum Kind: CaseIterable, Sendable {
      /// Its item is the question's ID.
      case question
      /// The items are the IDs of the agents that have answered a question.
      case answers
      /// Its item is the record's value.
      case record
      /// The items are the texts that a search for a word finds.
      case memory
    }

    package let kind: Kind
    package let id: String

    package init(_ kind: Kind, _ id: String) {
      self.kind = kind
      self.id = id
    }

    package var description: String { "\(kind) \(id)" }
  }

  /// The interface through which an observation was made.
  package enum Interface: String, Sendable {
    case rest = "REST"
    case mcp = "MCP"
    case events
  }

  /// The single attempt to add an item to a subject.
  package struct Write: Sendable {
    package let subject: Subject
    package let item: String
    package let outcome: WriteAttempt.Outcome
    /// The level that the acknowledgement reported.
    package let reached: WriteTier?
    package let end: UInt64

    package init(
      _ item: String, to subject: Subject, _ outcome: WriteAttempt.Outcome, reached: WriteTier?,
      end: UInt64
    ) {
      self.subject = subject
      self.item = item
      self.outcome = outcome
      self.reached = reached
      self.end = end
    }
  }

  /// The items that a node showed. It shows none if it does not know the subject or the agent.
  package struct Read: Sendable {
    package let subject: Subject
    package let items: Set<String>
    package let interface: Interface
    package let node: Int
    package let start: UInt64

    package init(
      _ items: Set<String>, of subject: Subject, _ interface: Interface, node: Int, start: UInt64
    ) {
      self.subject = subject
      self.items = items
      self.interface = interface
      self.node = node
      self.start = start
    }
  }

  /// The state of a question in one response or event.
  package struct View: Sendable {
    package let question: String
    package let interface: Interface
    package let isSettled: Bool
    package let phase: String?
    package let answer: String?

    package init(
      of question: String, _ interface: Interface, isSettled: Bool, phase: String?, answer: String?
    ) {
      self.question = question
      self.interface = interface
      self.isSettled = isSettled
      self.phase = phase
      self.answer = answer
    }

    /// Whether it shows, before settlement, what only a settled question may have.
    var isPremature: Bool {
      let looksFinal = answer != nil || phase == "CONSENSUS" || phase == "CLOSED"
      return looksFinal && !isSettled
    }
  }

  /// The final outcome of a question.
  package struct Settlement: Sendable {
    package let phase: String
    package let answer: String?
    /// The agents whose answers count.
    package let counted: Set<String>

    package init(phase: String, answer: String?, counted: Set<String>) {
      self.phase = phase
      self.answer = answer
      self.counted = counted
    }
  }

  /// One REST request.
  package struct Call: Sendable {
    package let node: Int
    package let start: UInt64
    package let end: UInt64
    /// `nil` without a response.
    package let status: Int?
    /// Whether it was refused for lack of a quorum, with the advice to choose `local`.
    package let namesLocal: Bool

    package init(node: Int, start: UInt64, end: UInt64, status: Int?, namesLocal: Bool) {
      self.node = node
      self.start = start
      self.end = end
      self.status = status
      self.namesLocal = namesLocal
    }
  }

  package var writes: [Write] = []
  package var reads: [Read] = []
  package var views: [View] = []
  package var calls: [Call] = []
  /// The answers that were acknowledged before their question's deadline.
  package var timelyAnswers: [(question: String, agent: String)] = []
  /// The reads of every subject from each member's own replica, after the faults.
  package var finalReads: [Read] = []
  /// The outcomes after the faults, by question.
  package var settlements: [String: Settlement] = [:]

  package init() {}

  var acknowledged: [Write] { writes.filter { $0.outcome == .acknowledged } }
}
