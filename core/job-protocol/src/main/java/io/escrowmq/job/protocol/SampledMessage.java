package io.escrowmq.job.protocol;

import java.util.List;
import java.util.Map;

/**
 * A stored message that the server has read with the caller's permissions.
 *
 * @param systemFlag says how the body is compressed
 */
public record SampledMessage(
    String topic,
    String id,
    String orderingKey,
    String tag,
    List<String> keys,
    Map<String, String> properties,
    long sentMs,
    long arrivedMs,
    int systemFlag,
    String bodyBase64) {}
