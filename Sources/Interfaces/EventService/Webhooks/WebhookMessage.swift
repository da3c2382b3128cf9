internal import ControlCore
internal import Crypto
internal import JSONText
package import Primitives
package import WebhookCore

/// An event on its way to a receiver, in the form of Standard Webhooks 1.0.
package struct WebhookMessage: Sendable {
  /// The name and the value of a header field.
  package typealias Header = (name: String, value: String)

  /// Where it goes.
  package let url: String
  /// The host there.
  package let host: String
  /// Whose it is: of one line few go at a time, so that nobody's receivers hold up those of others.
  package let line: String
  /// The header fields that tell and sign it.
  package let headers: [Header]
  /// The event.
  package let body: [UInt8]

  /// Signs an event that is sent at this time.
  init(
    _ parcel: WebhookDeliveryQueue.Payload, for terms: WebhookSpec, to host: String,
    at seconds: UInt64
  ) {
    url = terms.url
    self.host = host
    line = terms.owner?.description ?? ""
    body = parcel.body
    headers = WebhookMessage.headers(of: parcel, signedWith: terms.secret, at: seconds)
  }

  /// The header fields of an event that is sent at a time in seconds since 1970.
  package static func headers(
    of parcel: WebhookDeliveryQueue.Payload, signedWith secret: Digest, at seconds: UInt64
  ) -> [Header] {
    let signed = Array("\(parcel.event).\(seconds).".utf8) + parcel.body
    let signature = Base64.text(HMACSHA256.bytes(for: signed, by: secret))
    return [
      ("Content-Type", "application/json"), ("webhook-id", parcel.event),
      ("webhook-timestamp", "\(seconds)"), ("webhook-signature", "v1,\(signature)"),
    ]
  }

  /// A secret as its owner is shown it.
  package static func text(ofSecret secret: Digest) -> String {
    "whsec_\(Base64.text(secret.bytes))"
  }
}

extension FeedEvent {
  /// The event as it is posted; `nil` for what is only so at present: it has no name by which a
  /// receiver could tell repetitions.
  package var parcel: WebhookDeliveryQueue.Payload? {
    // The feed writes objects.
    guard case .object(let members)? = try? JSONValue.parse(json),
      let name = members.first(where: { $0.key == "id" })?.value.string
    else { return nil }
    var writer = JSONWriter(capacity: json.count + 32)
    writer.beginObject()
    writer.key("type")
    writer.string(type)
    writer.key("timestamp")
    writer.value(members.first { $0.key == "at" }?.value ?? .null)
    writer.key("data")
    writer.value(.object(members.filter { !["type", "id", "at"].contains($0.key) }))
    writer.endObject()
    return WebhookDeliveryQueue.Payload(event: name, body: writer.bytes)
  }
}
