@_exported public import LedgerStorage  // SHIM
