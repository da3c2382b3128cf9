internal import Primitives
internal import Records
internal import Wire

extension ControlState {
  /// Creates a webhook. A retry leaves the existing one unchanged.
  mutating func setWebhook(_ spec: WebhookSpec, after cursor: String) -> ControlOutcome {
    let position = webhookTable.search(spec.id)
    if position.isFound {
      return webhookTable[position].spec.isSame(as: spec)
        ? .unchanged : .refused(.idempotencyReused)
    }
    let ownedCount = webhookTable.count(where: { $0.value.spec.owner == spec.owner })
    guard webhookTable.count < bounds.webhooks, ownedCount < bounds.webhooksPerOwner else {
      return .refused(.tooManyWebhooks)
    }
    webhooksChanged = advance()
    webhookTable.insert(
      spec.id,
      Webhook(
        spec: spec, progress: WebhookProgress(cursor: cursor), version: webhooksChanged),
      at: position)
    return .webhooksChanged
  }

  /// Deletes a webhook that `owner` owns. The operator (`nil`) may delete any.
  mutating func deleteWebhook(_ id: WebhookID, by owner: AgentID?) -> ControlOutcome {
    guard isWebhook(id, of: owner) else { return .unchanged }
    webhooksChanged = advance()
    webhookTable.removeValue(forKey: id)
    return .webhooksChanged
  }

  /// Applies webhook updates. Progress based on a stale version is ignored, because another node
  /// has delivered since.
  mutating func updateWebhooks(_ updates: [WebhookUpdate]) -> ControlOutcome {
    let valid = updates.filter { update in
      switch update {
      case .redeliver(let id, let owner): isWebhook(id, of: owner)
      case .progress(let id, let version, _): webhookTable[id]?.version == version
      }
    }
    if valid.isEmpty { return .unchanged }
    let newRevision = advance()
    for update in valid {
      let position = webhookTable.search(update.webhook)
      switch update {
      case .redeliver:
        if webhookTable[position].isPaused {
          webhookTable[position].progress.cursor = Webhook.originCursor
        }
        webhookTable[position].redeliveryRequested = newRevision
        webhooksChanged = newRevision
      case .progress(_, _, let progress):
        webhookTable[position].progress = progress
        webhookTable[position].version = newRevision
      }
    }
    return .webhooksChanged
  }

  private func isWebhook(_ id: WebhookID, of owner: AgentID?) -> Bool {
    guard let webhook = webhookTable[id] else { return false }
    return owner == nil || owner == webhook.spec.owner
  }

  /// All webhooks, ordered by ID.
  package var webhooks: [Webhook] { webhookTable.map(\.value) }

  /// Returns the webhook with an ID.
  package func webhook(_ id: WebhookID) -> Webhook? { webhookTable[id] }

  /// Returns a page of an agent's webhooks, or of all for `nil`, with IDs greater than `after`.
  func webhooks(
    of owner: AgentID?, after: WebhookID?, limit: Int
  ) -> (found: [Webhook], more: Bool) {
    let rest = after.map { webhookTable.entries(after: $0) } ?? webhookTable.makeIterator()
    var found: [Webhook] = []
    var byteCount = 0
    for (_, webhook) in rest where owner == nil || webhook.spec.owner == owner {
      if found.count == min(max(limit, 1), ControlLimits.responseEntriesMax)
        || byteCount >= ControlLimits.responseBytesMax
      {
        return (found, true)
      }
      byteCount += webhook.encoded.count
      found.append(webhook)
    }
    return (found, false)
  }

  /// The violated webhook invariant, if any.
  var webhookViolation: String? {
    for (id, webhook) in webhookTable {
      let latest = max(webhook.version, webhook.redeliveryRequested)
      if latest > revision { return "1: the webhook \(id)" }
      let ownedCount = webhookTable.count(where: { $0.value.spec.owner == webhook.spec.owner })
      if ownedCount > bounds.webhooksPerOwner { return "4: webhooks of the owner of \(id)" }
    }
    return webhookTable.count <= bounds.webhooks ? nil : "4: webhooks"
  }
}
