@_exported public import LedgerStorage  // SHIM
@_exported public import VoteStorage  // SHIM
