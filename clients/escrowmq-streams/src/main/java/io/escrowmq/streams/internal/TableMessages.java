package io.escrowmq.streams.internal;

import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.stream.coordinator.ReadEvents;

/** Finds the keys and tombstones in a table's topic, by the rules of compacted topics. */
public final class TableMessages {
  private static final String TOMBSTONE = "TOMBSTONE";

  private TableMessages() {}

  /** Returns the ordering key, or else the property {@code KEYS}, or else an empty string. */
  public static String keyOf(ReadEvents.Event message) {
    return message.key().isEmpty()
        ? PropertyCodec.find(message.properties(), PropertyCodec.KEYS).orElse("").strip()
        : message.key();
  }

  /** Whether the message deletes its key. */
  public static boolean isTombstone(ReadEvents.Event message) {
    return message.body().length == 0
        || Boolean.parseBoolean(PropertyCodec.find(message.properties(), TOMBSTONE).orElse(""));
  }
}
