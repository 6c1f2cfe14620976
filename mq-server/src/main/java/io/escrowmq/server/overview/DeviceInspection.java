package io.escrowmq.server.overview;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import java.util.Comparator;
import java.util.List;

/** The part of a {@link BrokerInspection} that reports the problems of MQTT and CoAP devices. */
record DeviceInspection(BrokerServices broker, BrokerInspection inspection) {

  void run() {
    List<DeviceTrouble> problems = broker.operations().deviceAdmin().troubles();
    for (DeviceTrouble.Kind kind : DeviceTrouble.Kind.values()) {
      boolean isLoss = kind == DeviceTrouble.Kind.MESSAGES_MISSED;
      problems.stream()
          .filter(it -> it.kind() == kind)
          .sorted(Comparator.comparingLong(DeviceTrouble::count).reversed())
          .limit(isLoss ? problems.size() : BrokerInspection.MAX_DRAFTS_PER_CODE)
          .forEach(this::report);
    }
  }

  private void report(DeviceTrouble it) {
    String subject = it.subject();
    switch (it.kind()) {
      case CLIENT_ID_SHARED ->
          inspection.add(
              Code.ID_SHARED,
              it.count(),
              subject,
              null,
              "Devices with the client id %s disconnected each other %s times: give each its own id"
                  .formatted(subject, it.count()),
              DetailsLink.device(it));
      case MESSAGES_MISSED ->
          inspection.add(
              FindingDraft.of(CountedText.LOSS_OF_DEVICE, DetailsLink.device(it))
                  .subject(subject)
                  .count(it.count())
                  .past(FindingOccurrence.marked(it.count() + "@" + it.atMs()))
                  .idPrefix("DEVICE_MISSED_MESSAGES"));
      case TOPIC_ELSEWHERE ->
          inspection.add(
              Code.DEVICE_TOPIC_ELSEWHERE,
              null,
              subject,
              null,
              "Devices receive only part of topic "
                  + subject
                  + ": resend its messages to the first broker, and then delete the topic on the others",
              DetailsLink.topic(subject));
      case LIMIT_NEAR -> limitNear(it.user(), subject, it.count());
    }
  }

  private void limitNear(String user, String setting, long percent) {
    inspection.add(
        Code.DEVICE_LIMIT_NEAR,
        percent,
        user.isEmpty() ? setting : setting + " (" + user + ")",
        null,
        "%s use %s %% of %s: raise that setting before requests are refused"
            .formatted(
                user.isEmpty() ? "Devices" : "The devices of user " + user, percent, setting),
        new DetailsLink(
            "devices", setting.contains(".retained.") ? "device list-retained" : "device list"));
  }
}
