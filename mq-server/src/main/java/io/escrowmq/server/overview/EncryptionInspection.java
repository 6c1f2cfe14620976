package io.escrowmq.server.overview;

import static io.escrowmq.server.overview.BrokerInspection.countOf;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.BrokerStatistics;
import java.util.Map;

/** The part of a {@link BrokerInspection} that reports how users' secrets are stored. */
record EncryptionInspection(BrokerInspection inspection) {

  private static final DetailsLink KEYS = new DetailsLink("access", "user keys");

  void secrets(Map<String, Long> statistics) {
    long unreadable = statistics.getOrDefault(BrokerStatistics.SECRETS_UNREADABLE, 0L);
    if (unreadable > 0) {
      inspection.add(
          Code.SECRETS_UNREADABLE,
          unreadable,
          null,
          null,
          "The secrets of "
              + countOf(unreadable, "user")
              + " cannot be decrypted: set new secrets. The server's log names the users",
          KEYS);
    }
    if (statistics.getOrDefault(BrokerStatistics.KEY_FILE_UNUSABLE, 0L) > 0) {
      inspection.add(
          Code.KEY_FILE_UNUSABLE,
          "The key file has become unusable, so the server would not start again: repair the file",
          KEYS);
    }
  }
}
