internal import SwarmBackend
internal import HandlerKit
internal import ControlService
internal import FeedCore
internal import Primitives
internal import ServiceKit
internal import SwarmState

/// When followers are told, and what changes by itself.
extension EventFeed {
  package func timeReached() {
    wakeAt = nil
    guard !audiences.isEmpty else {
      look = nil
      return
    }
    let now = backend.now
    // Changes of members up to the revision of the last call have been told since.
    arrivals.advance(revision: revisions.present)
    revisions.present = backend.controlPlane.controlRevision
    if let due = look?.at, due <= now { lookAround(at: now) }
    speak(at: now)
    serve(at: now)
    plan(at: now)
  }

  func wake(at instant: Instant) {
    if let wakeAt, wakeAt <= instant { return }
    wakeAt = instant
    backend.wakeFeed(at: instant)
  }

  private func plan(at now: Instant) {
    if let due = look?.at { wake(at: due) }
    for audience in speaking { wake(at: max(now, due(audience))) }
    if !queue.isEmpty { wake(at: now) }
    if !ahead.isEmpty, hasMoved { wake(at: max(now, aheadServedAt + EventFeed.batchSpan)) }
  }

  /// Looks for states that change without an event, and moves cursors now and then.
  private func lookAround(at now: Instant) {
    let last = look?.milliseconds ?? 0
    let present = backend.wallMilliseconds
    let isMoved = look?.place != arrivals.end
    look = (now + EventFeed.lookSpan, arrivals.end, present)
    looks += 1
    hasMoved = true
    for audience in audiences.values {
      for room in audience.rooms {
        switch room {
        case .leaderboard: if isMoved { audience.move(room) }
        case .cluster: audience.move(room)
        case .question(let question):
          // When the time for answers is over, the same answers amount to something else.
          let end = backend.summary(of: question)?.deadlineMilliseconds ?? 0
          if last <= end, end < present { audience.move(room) }
        case .questions, .agent, .ledger: break
        }
      }
      if !audience.moved.isEmpty { hasNews(audience) }
      if (looks + audience.number).isMultiple(of: EventFeed.looksPerBookmark) {
        bookmark(audience, at: now)
      }
    }
  }
}
