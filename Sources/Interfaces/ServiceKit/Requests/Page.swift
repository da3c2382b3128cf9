package import JSONText
internal import Operations
package import Primitives
package import Records
package import SwarmQueries

/// What a request for a list says.
package struct PageRequest: Request {
  /// The maximum page size.
  package var limit = 20
  /// The end of the previous page.
  package var cursor: String?

  package init() {}
  package init(cursor: String?) { self.cursor = cursor }

  package static let fields: [Field<PageRequest>] = [
    Field("limit", .integer(1...100), \.limit, fallback: "20", "The maximum page size."),
    Field("cursor", .token(100...100), \.cursor, "The next field of the previous page."),
  ]
}

/// What a request for a list says whose elements are ordered by their names.
package struct NamedPageRequest: Request {
  /// The maximum page size.
  package var limit = 20
  /// The last name of the previous page.
  package var after: String?

  package init() {}

  package static let fields: [Field<NamedPageRequest>] = [
    Field("limit", .integer(1...100), \.limit, fallback: "20", "The maximum page size."),
    Field(
      "after", .exact(OperationLimits.recordKeyBytes), \.after,
      "The next field of the previous page."),
  ]
}

/// The size of a page.
package enum PageLimits {
  /// The bytes of stored content from which on a page of a list ends early.
  package static let bytesMax = 2 << 20
  /// The bytes that are reserved for one element of a list: those of the largest record.
  package static let elementBytes = 16 << 10
}

/// An element of lists.
package protocol Listed: Described {
  /// The name of the list in the description.
  static var listTitle: String? { get }
  /// The member that holds the elements.
  static var plural: String { get }
}

/// A part of a list, with the cursor of the next one if there is one.
package struct Page<Element: Listed>: Response {
  /// The elements of this page.
  package let elements: [Element]
  /// The cursor of the next page; `nil` on the last.
  package let next: String?

  /// Shows as many elements as were asked for, of a read that went one further.
  package init<Row>(_ rows: [Row], limit: Int, next: (Row) -> String, _ make: (Row) -> Element) {
    let shown = rows.prefix(limit)
    self.init(shown.map(make), next: rows.count > limit ? shown.last.map(next) : nil)
  }

  package init(_ elements: [Element], next: String?) {
    self.elements = elements
    self.next = next
  }

  package static var shape: Shape { shape(next: .hexadecimal(100)) }

  /// Returns the schema of a page with the given cursor type and further fields.
  package static func shape(next: Shape, and more: [Shape.Member] = []) -> Shape {
    let object = Shape.object(
      [
        .init(Element.plural, [Element].shape),
        .init(
          "next", next, isOptional: true,
          note: "The cursor of the next page. Absent on the last page."),
      ] + more)
    return Element.listTitle.map { .named($0, object) } ?? object
  }

  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writeMembers(to: &writer)
    writer.endObject()
  }

  fileprivate func writeMembers(to writer: inout JSONWriter) {
    writer.key(Element.plural)
    elements.write(to: &writer)
    if let next {
      writer.key("next")
      writer.string(next)
    }
  }
}

/// A part of a list whose changes can be followed: events behind the cursor lack nothing of what
/// the list does not show.
package struct FollowedPage<Element: Listed>: Response {
  let page: Page<Element>
  /// The cursor from before the read began: what it shows may come once more as an event.
  let eventsAfter: SwarmPosition

  package init(page: Page<Element>, eventsAfter: SwarmPosition) {
    self.page = page
    self.eventsAfter = eventsAfter
  }

  package static var shape: Shape {
    Page<Element>.shape(
      next: .hexadecimal(100),
      and: [
        .init(
          "eventsAfter", SwarmPosition.shape, isOptional: true,
          note: "The event cursor for subscribing to later changes.")
      ])
  }

  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    page.writeMembers(to: &writer)
    writer.key("eventsAfter")
    eventsAfter.write(to: &writer)
    writer.endObject()
  }
}

/// A part of a list that goes on behind a name rather than a cursor.
package struct NamedPage<Element: Listed>: Response {
  let page: Page<Element>

  package init(_ page: Page<Element>) { self.page = page }

  package static var shape: Shape { Page<Element>.shape(next: .text) }
  package func write(to writer: inout JSONWriter) { page.write(to: &writer) }
}

extension Sequence {
  /// The number of leading elements that fit a page: those that begin within its bytes.
  package func countOnPage(bytes: (Element) -> Int) -> Int {
    var total = 0
    return prefix { element in
      defer { total += bytes(element) }
      return total < PageLimits.bytesMax
    }.count
  }
}

/// The part of a list that a request asks for.
package struct ListPlace {
  package let list: PageCursor.List
  /// How many rows to show at most.
  package let limit: Int
  /// Where the page before ended; `nil` at the start.
  package let cursor: PageCursor?
  /// The time that the list's filters refer to: that of its first page.
  package let asOfMilliseconds: UInt64
  private let filters: UInt64

  package init(
    _ request: PageRequest, of list: PageCursor.List, filters: [String] = [], now: UInt64
  ) throws(APIProblem) {
    self.list = list
    self.filters = PageCursor.digest(of: filters)
    limit = request.limit
    guard let text = request.cursor else {
      cursor = nil
      asOfMilliseconds = now
      return
    }
    guard let cursor = PageCursor(text: text, list: list, filters: self.filters) else {
      throw APIProblem(
        field: "query.cursor", rule: "format",
        "is not a valid cursor for this list and these filters; use next from the previous page"
          + " with the same filters, or omit it to start over")
    }
    self.cursor = cursor
    asOfMilliseconds = cursor.asOfMilliseconds
  }

  /// The sort key that the page starts after.
  package var after: PageKey? { cursor.map { ($0.key, $0.identifier.bytes) } }

  /// The cursor behind the row with this sort key; `asOf` is for lists that choose their time.
  package func next<Kind>(_ key: Int64, _ identifier: Identifier<Kind>, asOf: UInt64? = nil)
    -> String
  {
    PageCursor(
      list: list, filters: filters, asOfMilliseconds: asOf ?? asOfMilliseconds, key: key,
      identifier: Identifier(high: identifier.high, low: identifier.low)
    ).text
  }
}
