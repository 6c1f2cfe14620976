package io.escrowmq.server.rest.devices;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.protocol.devices.DeviceSession;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The session of a device.
 *
 * @param user absent where nobody logs in
 * @param address from which it connected last
 * @param since when it connected or left
 * @param expirySeconds for how long it outlives its connection
 * @param unacknowledged messages that it was sent and has not acknowledged
 * @param behind messages of its topics that it has not come to: at most so many wait for it
 * @param missed messages of its topics that were deleted before it came to them, in the last day
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record DeviceView(
    String clientId,
    @Nullable String user,
    boolean connected,
    String address,
    Instant since,
    long expirySeconds,
    List<DeviceFilter> filters,
    int unacknowledged,
    long behind,
    long missed) {

  /**
   * A subscription.
   *
   * @param qos the highest with which it gets messages
   */
  record DeviceFilter(String filter, int qos) {}

  static DeviceView of(DeviceSession it, List<DeviceTrouble> troubles) {
    return new DeviceView(
        it.clientId(),
        it.user().isEmpty() ? null : it.user(),
        it.connected(),
        it.address(),
        Instant.ofEpochMilli(it.sinceMs()),
        it.expirySeconds(),
        it.filters().stream().map(one -> new DeviceFilter(one.filter(), one.qos())).toList(),
        it.unacknowledged(),
        it.behind(),
        troubles.stream()
            .filter(one -> one.kind() == DeviceTrouble.Kind.MESSAGES_MISSED)
            .filter(one -> one.user().equals(it.user()) && one.subject().equals(it.clientId()))
            .mapToLong(DeviceTrouble::count)
            .sum());
  }
}
