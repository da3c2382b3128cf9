internal import Primitives

/// A clustering of equivalent free texts: each group holds the texts near its centre.
///
/// Similarity is not transitive, so the choice of centres matters. Texts are processed by
/// frequency, then by key, never by arrival order: each joins the nearest centre or becomes one. A
/// centre is therefore the most common wording, and a few outliers between two groups do not merge
/// them. The number of centres bounds the cost; at `centresMax`, a text near no centre stays a
/// singleton.
package struct TextGroups: Sendable {
  package static let centresMax = 64

  /// The centre assigned to each non-centre text. Lookup only.
  private var assignments: [AnswerKey: (representative: AnswerKey, similarityMillionths: UInt32)] =
    [:]

  /// Clusters `keys`, which has one entry per answer. A key without features stays a singleton. O(n
  /// log n) for n texts, plus a comparison with each centre.
  package init(_ keys: [AnswerKey], _ features: [AnswerKey: TextFeatures]) {
    var texts: [(key: AnswerKey, count: Int)] = []
    for key in keys.sorted() {
      if texts.last?.key != key { texts.append((key, 0)) }
      texts[texts.count - 1].count += 1
    }
    texts.sort { $0.count != $1.count ? $0.count > $1.count : $0.key < $1.key }
    var centres: [(key: AnswerKey, features: TextFeatures)] = []
    for text in texts {
      guard let features = features[text.key] else { continue }
      var nearest: (representative: Int, distance: Int32)?
      for index in centres.indices {
        guard let distance = features.squaredDistance(to: centres[index].features),
          distance < nearest?.distance ?? .max
        else { continue }
        nearest = (index, distance)
      }
      if let nearest {
        let centre = centres[nearest.representative]
        assignments[text.key] = (centre.key, features.similarityMillionths(to: centre.features))
      } else if centres.count < TextGroups.centresMax {
        centres.append((text.key, features))
      }
    }
  }

  /// Returns the key that identifies the group of `key`.
  package func centre(of key: AnswerKey) -> AnswerKey { assignments[key]?.representative ?? key }

  /// Returns a text's similarity to the centre of its group, in millionths.
  package func similarityMillionths(of key: AnswerKey) -> UInt32 {
    assignments[key]?.similarityMillionths ?? 1_000_000
  }
}
