internal import ExecutionCore
internal import JSONText
internal import Operations
internal import SwarmState
internal import WebhookCore

/// Erasure of events. It is checked when an event is sent, since one may wait for hours after it
/// was rendered: in the feed's buffer, for a slow subscriber, or for a webhook's retry.
extension Erasures {
  /// The fields of events that hold texts of questions and answers.
  private static let textFields: Set = ["value", "content", "text", "reasoning", "winner"]

  /// Whether an event may have erased texts.
  func affects(_ event: FeedEvent) -> Bool { outdates(event) || erasedOwner(of: event) != nil }

  /// Returns an event without its erased texts; `nil` if it is omitted.
  func applied(to event: FeedEvent) -> FeedEvent? {
    guard !outdates(event) else { return nil }
    guard let owner = erasedOwner(of: event) else { return event }
    return redacted(event.json, of: owner).map { FeedEvent(type: event.type, json: $0) }
  }

  /// A state does not say whose texts it has, so any erasure outdates it. A refresh replaces it.
  private func outdates(_ event: FeedEvent) -> Bool {
    guard let computedAt = event.erasuresVersion else { return false }
    return computedAt != version
  }

  private func erasedOwner(of event: FeedEvent) -> TextOwner? {
    guard let owner = event.textOwner, covers(owner) else { return nil }
    return owner
  }

  /// Returns a webhook's event without its erased texts; `nil` if it is omitted.
  func applied(to payload: WebhookDeliveryQueue.Payload) -> WebhookDeliveryQueue.Payload? {
    guard let owner = payload.textOwner, covers(owner) else { return payload }
    return redacted(payload.body, of: owner).map { .init(event: payload.event, body: $0) }
  }

  /// Of an erased question only the final events remain, so that its subscribers see it end.
  private func redacted(_ bytes: [UInt8], of owner: TextOwner) -> [UInt8]? {
    // The feed always writes valid JSON.
    guard let json = try? JSONValue.parse(bytes) else { return nil }
    let isFinal = (json["data"] ?? json)["tier"] == "final"
    if let question = owner.question, contains(question: question), !isFinal { return nil }
    return Self.withoutTexts(json).compact
  }

  private static func withoutTexts(_ json: JSONValue) -> JSONValue {
    guard let members = json.object else { return json }
    return .object(
      members.map { member in
        let isText = textFields.contains(member.key)
        let value = isText ? .string(Redaction.placeholder) : withoutTexts(member.value)
        return JSONMember(key: member.key, value: value)
      })
  }
}
