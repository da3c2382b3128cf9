internal import SwarmBackend
internal import HandlerKit
internal import ControlService
internal import FeedCore
internal import Primitives
internal import ServiceKit
internal import SwarmState

/// The timer that drives delivery and polls time-dependent states.
extension EventFeed {
  package func timeReached() {
    wakeAt = nil
    guard !groups.isEmpty else {
      nextPoll = nil
      return
    }
    let now = backend.now
    // All member changes up to the revision seen by the previous call have been reported by now.
    arrivals.advance(revision: revisions.head)
    revisions.head = backend.controlPlane.controlRevision
    if let due = nextPoll?.at, due <= now { pollStates(at: now) }
    flush(at: now)
    serve(at: now)
    scheduleTimer(at: now)
  }

  func wake(at instant: Instant) {
    if let wakeAt, wakeAt <= instant { return }
    wakeAt = instant
    backend.wakeFeed(at: instant)
  }

  private func scheduleTimer(at now: Instant) {
    if let due = nextPoll?.at { wake(at: due) }
    for group in scheduledGroups { wake(at: max(now, deadline(group))) }
    if !queue.isEmpty { wake(at: now) }
    if !aheadSubscribers.isEmpty, hasAdvanced {
      wake(at: max(now, aheadServedAt + EventFeed.batchInterval))
    }
  }

  /// Polls states that change without an event, and periodically sends bookmarks.
  private func pollStates(at now: Instant) {
    let last = nextPoll?.milliseconds ?? 0
    let current = backend.wallMilliseconds
    let hasNewUpdates = nextPoll?.index != arrivals.end
    nextPoll = (now + EventFeed.pollInterval, arrivals.end, current)
    pollCount += 1
    hasAdvanced = true
    for group in groups.values {
      for topic in group.topics {
        switch topic {
        case .leaderboard: if hasNewUpdates { group.markDirty(topic) }
        case .cluster: group.markDirty(topic)
        case .question(let question):
          // A question with committed answers is `opening` once the deadline has passed.
          let deadline = shared.questions.summary(of: question)?.deadlineMilliseconds ?? 0
          if last <= deadline, deadline < current { group.markDirty(topic) }
        case .questions, .agent, .ledger: break
        }
      }
      if !group.dirtyTopics.isEmpty { scheduleFlush(group) }
      if (pollCount + group.number).isMultiple(of: EventFeed.pollsPerBookmark) {
        bookmark(group, at: now)
      }
    }
  }
}
