package import Primitives
package import Records

/// The phantom type of `WebhookID`.
package enum WebhookKind: Sendable {}

/// A webhook's identifier.
package typealias WebhookID = Identifier<WebhookKind>

/// A webhook's subscription and destination. Its strings are visible ASCII, so every build compares
/// them identically.
package struct WebhookSpec: Hashable, Sendable {
  package let id: WebhookID
  /// The owning agent, or `nil` for the operator.
  package let owner: AgentID?
  package let url: String
  package let topics: [String]
  /// The event types to deliver; empty means all.
  package let types: [String]
  /// The key that signs deliveries.
  package let secret: Digest

  package init(
    id: WebhookID, owner: AgentID?, url: String, topics: [String], types: [String], secret: Digest
  ) {
    self.id = id
    self.owner = owner
    self.url = url
    self.topics = topics
    self.types = types
    self.secret = secret
  }

  /// Whether both specs are equal, ignoring their IDs and secrets.
  package func isSame(as other: WebhookSpec) -> Bool {
    owner == other.owner && url == other.url && topics == other.topics && types == other.types
  }
}

/// The reason for a failed delivery: the receiver's HTTP status, or an internal code below 100.
package struct WebhookReason: Hashable, Sendable {
  package let code: UInt16

  package init(code: UInt16) { self.code = code }

  /// The connection could not be established.
  package static let noConnection = WebhookReason(code: 1)
  /// The response timed out, or the connection broke.
  package static let noResponse = WebhookReason(code: 2)
  /// The certificate was not accepted, or TLS failed otherwise.
  package static let tlsFailed = WebhookReason(code: 3)
  /// The host name resolves to a disallowed address.
  package static let addressRefused = WebhookReason(code: 4)
  /// The delivering node no longer has the event.
  package static let eventExpired = WebhookReason(code: 5)
}

/// A webhook's delivery checkpoint, from which any node can resume.
package struct WebhookProgress: Hashable, Sendable {
  /// A run of consecutive failed deliveries.
  package struct Failure: Hashable, Sendable {
    /// The next event to deliver.
    package var event: String
    /// The number of failed attempts.
    package var count: UInt8
    /// The time of the next retry, in milliseconds since 1970.
    package var retryMilliseconds: UInt64
    /// The reason for the last failure.
    package var reason: WebhookReason

    package init(event: String, count: UInt8, retryMilliseconds: UInt64, reason: WebhookReason) {
      self.event = event
      self.count = count
      self.retryMilliseconds = retryMilliseconds
      self.reason = reason
    }
  }

  /// A dead-lettered event.
  package struct DeadEvent: Hashable, Sendable {
    package let event: String
    /// The time at which it was dead-lettered, in milliseconds since 1970.
    package let milliseconds: UInt64
    /// The reason for the last failure.
    package let reason: WebhookReason

    package init(event: String, milliseconds: UInt64, reason: WebhookReason) {
      self.event = event
      self.milliseconds = milliseconds
      self.reason = reason
    }
  }

  /// A position, opaque to this module. All earlier events are delivered or dead-lettered.
  package var cursor: String
  /// The delivery that is currently failing.
  package var failure: Failure?
  /// The dead-lettered events, oldest failure first.
  package var dead: [DeadEvent] = []
  /// Whether the receiver has unsubscribed.
  package var isEnded = false
  /// The revision of the last redelivery request that was fulfilled.
  package var redeliveryCompleted: UInt64 = 0

  package init(cursor: String) { self.cursor = cursor }
}

/// The control plane's record of a webhook.
package struct Webhook: Hashable, Sendable {
  /// The earliest position, from which a restored webhook is told that events were lost.
  package static let originCursor = "0"
  /// The cursor of a webhook that delivers nothing until a redelivery is requested.
  package static let pausedCursor = "paused"

  package let spec: WebhookSpec
  /// The progress that the delivering node last reported.
  package internal(set) var progress: WebhookProgress
  /// The revision of that report. An update based on another version is stale.
  package internal(set) var version: UInt64
  /// The revision of the last request to redeliver failed events, or 0 if there was none.
  package internal(set) var redeliveryRequested: UInt64 = 0

  package var isPaused: Bool { progress.cursor == Self.pausedCursor }

  /// Whether there may still be events to deliver.
  package var isOpen: Bool {
    !isPaused && (!progress.isEnded || redeliveryRequested > progress.redeliveryCompleted)
  }
}

/// An update to a webhook's delivery state.
package enum WebhookUpdate: Hashable, Sendable {
  /// The owner requests redelivery of failed events. The operator (`nil`) may do so for any
  /// webhook.
  case redeliver(WebhookID, by: AgentID?)
  /// The delivering node reports its progress, based on the version `since`.
  case progress(WebhookID, since: UInt64, WebhookProgress)

  package var webhook: WebhookID {
    switch self {
    case .redeliver(let id, _), .progress(let id, _, _): id
    }
  }
}
