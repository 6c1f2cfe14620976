package io.escrowmq.archive.format;

/** A block that is ready for an {@link ObjectBuilder}, but has no position yet. */
public final class CompressedBlock {

  final BlockEntry entry;
  final byte[] stored;
  final KeyTable keys;

  CompressedBlock(BlockEntry entry, byte[] stored, KeyTable keys) {
    this.entry = entry;
    this.stored = stored;
    this.keys = keys;
  }
}
