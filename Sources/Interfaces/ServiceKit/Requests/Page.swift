package import JSONText
internal import Operations
package import Primitives
package import Records
package import SwarmQueries

/// The pagination parameters of a list request.
package struct PageRequest: Request {
  /// The maximum page size.
  package var limit = 20
  /// The end of the previous page.
  package var cursor: String?

  package init() {}
  package init(cursor: String?) { self.cursor = cursor }

  package static let fields: [Field<PageRequest>] = [
    Field("limit", .integer(1...100), \.limit, defaultValue: "20", "The maximum page size."),
    Field("cursor", .token(100...100), \.cursor, "The next field of the previous page."),
  ]
}

/// The pagination parameters of a list that is ordered by name.
package struct NamedPageRequest: Request {
  /// The maximum page size.
  package var limit = 20
  /// The last name of the previous page.
  package var after: String?

  package init() {}

  package static let fields: [Field<NamedPageRequest>] = [
    Field("limit", .integer(1...100), \.limit, defaultValue: "20", "The maximum page size."),
    Field(
      "after", .exact(OperationLimits.recordKeyBytes), \.after,
      "The next field of the previous page."),
  ]
}

/// The size limits of a page.
package enum PageLimits {
  /// The bytes of stored content at which a page ends early.
  package static let bytesMax = 2 << 20
  /// The bytes reserved per list element: the size of the largest record.
  package static let elementBytes = 16 << 10
}

/// An element of a paginated list.
package protocol Listed: Described {
  /// The schema name of the list.
  static var listTitle: String? { get }
  /// The name of the field that holds the elements.
  static var plural: String { get }
}

/// One page of a list, with the cursor of the next page if there is one.
package struct Page<Element: Listed>: Response {
  package let elements: [Element]
  /// The cursor of the next page; `nil` on the last.
  package let next: String?

  /// Creates a page of at most `limit` elements from a query that fetched one extra row.
  package init<Row>(_ rows: [Row], limit: Int, next: (Row) -> String, _ make: (Row) -> Element) {
    let included = rows.prefix(limit)
    self.init(included.map(make), next: rows.count > limit ? included.last.map(next) : nil)
  }

  package init(_ elements: [Element], next: String?) {
    self.elements = elements
    self.next = next
  }

  package static var shape: Shape { shape(next: .hexadecimal(100)) }

  /// Returns the schema of a page with the given cursor type and further fields.
  package static func shape(next: Shape, and extraFields: [Shape.ObjectField] = []) -> Shape {
    let object = Shape.object(
      [
        .init(Element.plural, [Element].shape),
        .init(
          "next", next, isOptional: true,
          note: "The cursor of the next page. Absent on the last page."),
      ] + extraFields)
    return Element.listTitle.map { .named($0, object) } ?? object
  }

  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writeFields(to: &writer)
    writer.endObject()
  }

  fileprivate func writeFields(to writer: inout JSONWriter) {
    writer.key(Element.plural)
    elements.write(to: &writer)
    if let next {
      writer.key("next")
      writer.string(next)
    }
  }
}

/// A page with an event cursor: the events after it cover every change that the page does not
/// reflect.
package struct SubscribablePage<Element: Listed>: Response {
  let page: Page<Element>
  /// The cursor from before the read began, so events may repeat changes that the page reflects.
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
    page.writeFields(to: &writer)
    writer.key("eventsAfter")
    eventsAfter.write(to: &writer)
    writer.endObject()
  }
}

/// A page that continues after a name rather than a cursor.
package struct NamedPage<Element: Listed>: Response {
  let page: Page<Element>

  package init(_ page: Page<Element>) { self.page = page }

  package static var shape: Shape { Page<Element>.shape(next: .text) }
  package func write(to writer: inout JSONWriter) { page.write(to: &writer) }
}

extension Sequence {
  /// Returns the number of leading elements that start within the page's byte limit.
  package func countOnPage(bytes: (Element) -> Int) -> Int {
    var total = 0
    return prefix { element in
      defer { total += bytes(element) }
      return total < PageLimits.bytesMax
    }.count
  }
}

/// The requested range of a list.
package struct PageRange {
  package let list: PageCursor.List
  /// The maximum number of rows.
  package let limit: Int
  /// The end of the previous page; `nil` for the first page.
  package let cursor: PageCursor?
  /// The reference time for the list's filters: the time at which its first page was read.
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

  /// Returns the cursor after the row with this sort key. `asOf` is for lists that choose their own
  /// reference time.
  package func next<Kind>(_ key: Int64, _ identifier: Identifier<Kind>, asOf: UInt64? = nil)
    -> String
  {
    PageCursor(
      list: list, filters: filters, asOfMilliseconds: asOf ?? asOfMilliseconds, key: key,
      identifier: Identifier(high: identifier.high, low: identifier.low)
    ).text
  }
}

extension Field {
  /// The duration of a long poll.
  package static func wait(
    _ path: any WritableKeyPath<Root, UInt64> & Sendable, for purpose: String
  ) -> Field {
    Field(
      "waitMilliseconds", .integer(0...60_000), path, defaultValue: "0",
      "The time to wait \(purpose).")
  }
}
