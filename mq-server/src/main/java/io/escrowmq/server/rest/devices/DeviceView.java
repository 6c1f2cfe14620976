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
 * @param user absent if the server does not authenticate users
 * @param address the address from which the device last connected
 * @param since when the device connected or disconnected
 * @param expirySeconds how long the session outlives its connection
 * @param unacknowledged the number of messages that were sent to the device and are not
 *     acknowledged
 * @param behind the number of unread messages in the session's topics. The device may receive
 *     fewer, because not all of them need to match its filters
 * @param missed the number of messages in the session's topics that were deleted unread during the
 *     last day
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
   * @param qos the maximum QoS with which the device receives messages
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
