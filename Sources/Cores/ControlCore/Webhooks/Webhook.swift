package import Primitives
package import Records

/// The kind of identifier that names a webhook.
package enum WebhookKind: Sendable {}

/// A webhook's name.
package typealias WebhookID = Identifier<WebhookKind>

/// What somebody wants to be told, and where. Its texts are visible ASCII, which every program
/// compares alike.
package struct WebhookTerms: Hashable, Sendable {
  /// The first rules under which there are webhooks.
  package static let rules: UInt16 = 5

  /// The webhook's name.
  package let id: WebhookID
  /// The agent whose it is; `nil`: the operator's.
  package let owner: AgentID?
  /// Where events are posted to.
  package let url: String
  /// The rooms whose events are meant.
  package let rooms: [String]
  /// The types of events that are wanted; none: all.
  package let types: [String]
  /// What events are signed with.
  package let secret: Digest

  package init(
    id: WebhookID, owner: AgentID?, url: String, rooms: [String], types: [String], secret: Digest
  ) {
    self.id = id
    self.owner = owner
    self.url = url
    self.rooms = rooms
    self.types = types
    self.secret = secret
  }

  /// Whether both ask for the same, each with a secret of its own.
  package func isSame(as other: WebhookTerms) -> Bool {
    owner == other.owner && url == other.url && rooms == other.rooms && types == other.types
  }
}

/// Why a receiver has not taken an event: the status that it answered with, or a number below 100.
package struct WebhookReason: Hashable, Sendable {
  /// The number.
  package let code: UInt16

  package init(code: UInt16) { self.code = code }

  /// Nobody could be connected to.
  package static let noConnection = WebhookReason(code: 1)
  /// No answer came in time, or the connection broke.
  package static let noAnswer = WebhookReason(code: 2)
  /// The certificate was not accepted, or TLS failed otherwise.
  package static let noTrust = WebhookReason(code: 3)
  /// The name leads to an address that the node does not connect to.
  package static let addressRefused = WebhookReason(code: 4)
  /// The node that delivers has not found the event any more.
  package static let forgotten = WebhookReason(code: 5)
}

/// How far the deliveries of a webhook are: what whoever goes on with them has to know.
package struct WebhookProgress: Hashable, Sendable {
  /// Deliveries that have failed in a row.
  package struct Failure: Hashable, Sendable {
    /// The event that is to be delivered next.
    package var event: String
    /// How often it has failed.
    package var count: UInt8
    /// When it is tried again, in milliseconds since 1970.
    package var retryMilliseconds: UInt64
    /// Why it has failed last.
    package var reason: WebhookReason

    package init(event: String, count: UInt8, retryMilliseconds: UInt64, reason: WebhookReason) {
      self.event = event
      self.count = count
      self.retryMilliseconds = retryMilliseconds
      self.reason = reason
    }
  }

  /// An event that was given up.
  package struct DeadEvent: Hashable, Sendable {
    /// The event.
    package let event: String
    /// When it was given up, in milliseconds since 1970.
    package let milliseconds: UInt64
    /// Why it has failed last.
    package let reason: WebhookReason

    package init(event: String, milliseconds: UInt64, reason: WebhookReason) {
      self.event = event
      self.milliseconds = milliseconds
      self.reason = reason
    }
  }

  /// All events before it are delivered or dead. A position; nothing here reads it.
  package var cursor: String
  /// What the receiver does not take at present.
  package var failure: Failure?
  /// Events that were given up, the one that failed longest ago first.
  package var dead: [DeadEvent] = []
  /// Whether the receiver wants nothing more.
  package var isEnded = false
  /// The last wish to send again what has failed that was fulfilled.
  package var answered: UInt64 = 0

  package init(cursor: String) { self.cursor = cursor }
}

/// A webhook as the control state has it.
package struct Webhook: Hashable, Sendable {
  /// What is wanted.
  package let terms: WebhookTerms
  /// How far it is, as the one that delivers has said last.
  package internal(set) var progress: WebhookProgress
  /// The revision at which that was said; who builds on another one has been overtaken.
  package internal(set) var version: UInt64
  /// The revision of the last wish to send again what has failed; 0: there was none.
  package internal(set) var asked: UInt64 = 0

  /// Whether there is anything to deliver, or may be.
  package var isOpen: Bool { !progress.isEnded || asked > progress.answered }
}

/// Something new about a webhook.
package enum WebhookNews: Hashable, Sendable {
  /// Whose it is wants what has failed to be sent again; `nil`: the operator, who may do so for
  /// all.
  case again(WebhookID, by: AgentID?)
  /// Whoever delivers it is so far, and was at `version` before.
  case progress(WebhookID, since: UInt64, WebhookProgress)

  /// The webhook.
  package var webhook: WebhookID {
    switch self {
    case .again(let id, _), .progress(let id, _, _): id
    }
  }
}
