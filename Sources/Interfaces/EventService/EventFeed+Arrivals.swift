package import ControlCore
package import ExecutionCore
internal import FeedCore
package import Records
internal import ServiceKit

/// What comes to the disk, and who is to hear of it.
extension EventFeed {
  /// The maximum lag of a list's cursor in empty blocks: a follower has to scan them all.
  private static let emptyBlocksMax: UInt64 = 64

  package func becameDurable(_ bundles: [SignedBundle]) {
    for bundle in bundles {
      take(.lane(bundle.header.lane), to: bundle.header.number, .bundle(bundle))
    }
  }

  package func becameFinal(_ events: [FinalEvent], through height: UInt64) {
    var rest = events[...]
    while let first = rest.first {
      let block = rest.prefix { $0.height == first.height }
      rest = rest.dropFirst(block.count)
      if first.height > arrivals.position.height {
        let isEmpty =
          if case .block(_, operations: 0) = first.kind { block.count == 1 } else { false }
        let follows = first.height == arrivals.position.height + 1
        emptyBlockCount =
          isEmpty && follows ? min(emptyBlockCount + 1, EventFeed.emptyBlocksMax) : 0
        take(.height, to: first.height, .block(Array(block)))
      }
    }
    guard height > arrivals.position.height else { return }
    emptyBlockCount = 0
    take(.height, to: height, .block([]))
  }

  package func membersChanged(_ members: [ControlMember], at revision: UInt64) {
    guard revision > revisions.changed else { return }
    revisions.changed = revision
    take(
      .revision, to: revision,
      .members(members, revision: revision, milliseconds: backend.wallMilliseconds))
  }

  private func take(_ part: PositionPart, to number: UInt64, _ source: FeedUpdate.Source) {
    let occurrence = FeedUpdate(source)
    let weight = occurrence.weight
    let before = (place: arrivals.end, position: arrivals.position)
    arrivals.append(
      part, to: number, occurrence, operationCount: weight.operations, byteCount: weight.bytes)
    guard !audiences.isEmpty else { return }
    hasMoved = true
    for subject in occurrence.subjects(at: shared) {
      for room in subject.rooms {
        for audience in listeners[room] ?? [] { tell(occurrence, subject, to: audience, before) }
      }
      if subject.isQuestion {
        for audience in curious { tell(occurrence, subject, to: audience, before) }
      }
    }
    if !speaking.isEmpty || !ahead.isEmpty { wake(at: backend.now) }
  }

  private func tell(
    _ occurrence: FeedUpdate, _ subject: FeedUpdate.Subject, to audience: SubscriberGroup,
    _ before: (place: UInt64, position: SwarmPosition)
  ) {
    for room in subject.rooms { audience.move(room) }
    // It may listen in several rooms to the same event.
    let isKnown = audience.news.last.map {
      $0.occurrence === occurrence && $0.place == subject.place
    }
    if isKnown != true, !audience.level.isEmpty,
      let room = audience.room(of: subject, in: occurrence)
    {
      // Nothing since they were told last was for them. Whoever joined them further back would look
      // for it, perhaps where it is not kept any more.
      if audience.news.isEmpty { audience.reached = before }
      audience.news.append(
        SubscriberGroup.News(occurrence: occurrence, place: subject.place, room: room))
    }
    if !audience.news.isEmpty || !audience.moved.isEmpty { hasNews(audience) }
  }
}
