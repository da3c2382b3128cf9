internal import ExecutionCore
package import Operations
internal import PanelCore
internal import Primitives
package import Records
internal import SwarmState

/// A cursor in a panel's list of consultations.
package typealias ConsultationCursor = (position: Int64, id: ConsultationID)

extension FinalQuery<Consultation?> {
  /// Reads a consultation, open or finished.
  package static func consultation(_ id: ConsultationID) -> FinalQuery {
    let tables = [PanelTables.open, PanelTables.outcome, PanelTables.alias]
    return FinalQuery(tables.map { .row(table: $0.number, key: [.bytes(id.bytes)]) }) {
      sets throws(RestoreError) in
      var consultation = try (sets[0].first ?? sets[1].first).map(PanelTables.consultation)
      consultation?.aliases = try sets[2].first.map(PanelTables.aliases) ?? []
      return consultation
    }
  }
}

extension FinalQuery<ConsultationID?> {
  /// Reads the id of an asker's latest consultation with a fingerprint.
  package static func latestConsultation(of asker: AgentID, _ fingerprint: KeyedHash) -> FinalQuery
  {
    FinalQuery(
      PanelTables.request, key: [.bytes(asker.bytes), .bytes(fingerprint.bytes)],
      decoder: PanelTables.latestID)
  }
}

extension FinalQuery<[ConsultationCursor]> {
  /// Lists a panel's consultations, newest first: by resolution if `areResolved`, otherwise by
  /// creation.
  package static func consultations(
    of panel: String, areResolved: Bool, after cursor: ConsultationCursor?, limit: Int
  ) -> FinalQuery {
    let lookup = FinalRowQuery.rows(
      table: PanelTables.index.number, prefix: [.text(panel), .integer(areResolved ? 1 : 0)],
      limit: limit, after: cursor.map { [.integer($0.position), .bytes($0.id.bytes)] } ?? [])
    return FinalQuery([lookup]) { sets throws(RestoreError) in
      try sets[0].map(PanelTables.indexEntry)
    }
  }
}

extension FinalQuery<Bool> {
  /// Reads whether retention has removed a consultation.
  package static func isExpired(_ id: ConsultationID) -> FinalQuery {
    FinalQuery([.row(table: PanelTables.tombstone.number, key: [.id(id)])]) { !$0[0].isEmpty }
  }
}

extension FinalQuery<FinalVerdict?> {
  /// Reads the verdict on a question or consultation.
  package static func verdict(on subject: [UInt8]) -> FinalQuery {
    FinalQuery([.row(table: FinalVerdict.schema.number, key: [.bytes(subject)])]) {
      $0[0].first.flatMap { FinalVerdict($0.values) }
    }
  }
}
