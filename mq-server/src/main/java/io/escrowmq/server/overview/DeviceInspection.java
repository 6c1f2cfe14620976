package io.escrowmq.server.overview;

import static io.escrowmq.server.overview.BrokerInspection.countOf;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import org.jspecify.annotations.Nullable;

/** A problem of devices, worded for a finding. */
record DeviceProblem(
    Code code, @Nullable Long count, String subject, String text, DetailsLink link) {

  static DeviceProblem of(DeviceTrouble it) {
    String subject = it.subject();
    return switch (it.kind()) {
      case CLIENT_ID_SHARED ->
          new DeviceProblem(
              Code.DEVICE_ID_SHARED,
              it.count(),
              subject,
              "Devices with the client id %s disconnected each other %s times: give each its own id"
                  .formatted(subject, it.count()),
              DetailsLink.device(it));
      case MESSAGES_MISSED ->
          new DeviceProblem(
              Code.DEVICE_MISSED_MESSAGES,
              it.count(),
              subject,
              "Device %s missed up to %s, deleted before its session had read them"
                  .formatted(subject, countOf(it.count(), "message")),
              DetailsLink.device(it));
      case TOPIC_ELSEWHERE ->
          new DeviceProblem(
              Code.DEVICE_TOPIC_ELSEWHERE,
              null,
              subject,
              "Devices receive only part of topic "
                  + subject
                  + ": delete the topic on all brokers except the first",
              DetailsLink.topic(subject));
      case LIMIT_NEAR -> limitNear(it.user(), subject, it.count());
    };
  }

  private static DeviceProblem limitNear(String user, String setting, long percent) {
    return new DeviceProblem(
        Code.DEVICE_LIMIT_NEAR,
        percent,
        user.isEmpty() ? setting : setting + " (" + user + ")",
        "%s use %s %% of %s: raise that setting before requests are refused"
            .formatted(
                user.isEmpty() ? "Devices" : "The devices of user " + user, percent, setting),
        new DetailsLink(
            "devices", setting.contains(".retained.") ? "device list-retained" : "device list"));
  }
}
