"""Signing and verification for signed swarms (docs/protocol/signatures.md)."""
