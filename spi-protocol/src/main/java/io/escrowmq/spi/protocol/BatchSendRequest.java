package io.escrowmq.spi.protocol;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Several messages for one queue, stored atomically at consecutive offsets.
 *
 * @param envelope the fields shared by all entries: everything except body, flag and properties
 */
public record BatchSendRequest(SendRequest envelope, List<Entry> entries) {

  public BatchSendRequest {
    entries = List.copyOf(entries);
  }

  /**
   * Creates a batch from messages that one client sent to one topic. Each entry keeps its own
   * application flag, properties and body; all other fields, including the system flag, come from
   * the first message.
   */
  public static BatchSendRequest of(List<SendRequest> messages) {
    return new BatchSendRequest(
        messages.getFirst(),
        messages.stream()
            .map(each -> new Entry(each.flag(), each.propertiesText(), each.body()))
            .toList());
  }

  /** One message of the batch. */
  public record Entry(int flag, String propertiesText, ByteBuffer body) {}
}
