package io.escrowmq.sql;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * A sample message for inference or a trial run. A missing id, ordering key or tag is the empty
 * string.
 *
 * @param properties the user properties
 * @param body the decompressed body, which is not copied
 */
@SuppressWarnings("ArrayRecordComponent")
public record SqlMessage(
    String topic,
    String id,
    String orderingKey,
    String tag,
    List<String> keys,
    Map<String, String> properties,
    Instant sent,
    Instant arrived,
    byte[] body) {}
