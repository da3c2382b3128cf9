// Re-exported because command tests also need fake servers.
@_exported public import ServerTestKit
