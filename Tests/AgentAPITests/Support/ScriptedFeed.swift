import EventService
import AgentAPI
import AgentService
import Primitives
import Records
import ServiceKit

/// A scripted input for `TopicRegistry`.
///
/// It holds the events of one topic, grouped into bundles with a cursor after each. A subscriber
/// receives them only when the test advances its subscription.
final class ScriptedFeed: TopicFeed {
  /// All events. A subscriber can resume only at the end of a bundle.
  private(set) var events: [(event: FeedEvent, isEnd: Bool)] = []
  private(set) var subscriptions: [Subscription] = []

  final class Subscription: SubscriptionHandle {
    private let feed: ScriptedFeed
    private let topic: Topic
    private unowned let subscriber: any EventSubscriber
    fileprivate private(set) var index: Int
    private var isPaused = false
    private(set) var cursor: SwarmPosition

    fileprivate init(
      _ feed: ScriptedFeed, _ topic: Topic, _ index: Int, _ subscriber: any EventSubscriber
    ) {
      self.feed = feed
      self.topic = topic
      self.index = index
      self.subscriber = subscriber
      cursor = ScriptedFeed.cursor(index)
    }

    func resume() { isPaused = false }
    func cancel() { feed.subscriptions.removeAll { $0 === self } }
    func isAtPosition(of other: any SubscriptionHandle) -> Bool {
      index == (other as? Subscription)?.index
    }

    /// Delivers the next events, up to the end of a bundle. Returns false if there are none or the
    /// subscription is paused.
    func advance(upTo count: Int) -> Bool {
      guard !isPaused, index < feed.events.count else { return false }
      var batch: [FeedEvent] = []
      var endsBundle = false
      while batch.count < count, !endsBundle {
        batch.append(feed.events[index].event)
        endsBundle = feed.events[index].isEnd
        index += 1
      }
      if endsBundle { cursor = ScriptedFeed.cursor(index) }
      isPaused = !subscriber.receive(EventBatch(topic, cursor: endsBundle ? cursor : nil, batch))
      return true
    }
  }

  static func cursor(_ index: Int) -> SwarmPosition {
    var cursor = SwarmPosition()
    cursor.height = UInt64(index)
    return cursor
  }

  func begin(
    _ topic: Topic, after cursor: SwarmPosition?, by credentials: Credentials,
    _ subscriber: any EventSubscriber
  ) throws(APIProblem) -> any SubscriptionHandle {
    let subscription = Subscription(
      self, topic, cursor.map { Int($0.height) } ?? events.count, subscriber)
    subscriptions.append(subscription)
    return subscription
  }

  func add(_ bundle: [FeedEvent]) {
    for (index, event) in bundle.enumerated() { events.append((event, index == bundle.count - 1)) }
  }

  /// Adds a bundle of sequentially numbered events.
  func add(count: Int) {
    let start = events.count
    add((start..<start + count).map { FeedEvent(type: "n", json: Array("\($0)".utf8)) })
  }
}
