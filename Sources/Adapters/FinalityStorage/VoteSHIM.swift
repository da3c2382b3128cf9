@_exported public import VoteStorage  // SHIM
