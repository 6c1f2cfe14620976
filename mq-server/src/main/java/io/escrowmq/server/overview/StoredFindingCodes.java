package io.escrowmq.server.overview;

import io.escrowmq.server.overview.Finding.Code;

/** Translates the codes that releases before 2.0 stored in the history and in the audit log. */
public final class StoredFindingCodes {

  private StoredFindingCodes() {}

  /** Returns the current code for a stored one. Any other text is returned unchanged. */
  public static String translate(String stored) {
    return switch (stored) {
      case "NOT_ACCEPTING", "STORE_DEGRADED" -> Code.STORE_FAILING.name();
      case "ARCHIVE_BEHIND", "ARCHIVE_TOO_MANY_TOPICS" -> Code.ARCHIVE_SLOW.name();
      case "TRANSACTIONS_WITHOUT_PRODUCER", "TRANSACTIONS_ORPHANED" -> Code.PRODUCERS_ABSENT.name();
      case "SAGAS_STALLED", "FORWARDS_STALLED" -> Code.BROKER_STALLED.name();
      case "STREAM_WITHOUT_INSTANCE",
          "GROUP_WITHOUT_MEMBER",
          "GROUP_ABANDONED",
          "GROUP_KEEPS_BACKLOG",
          "GROUP_KEEPS_UNSUBSCRIBED" ->
          Code.CONSUMERS_ABSENT.name();
      case "STREAM_NEAR_RETENTION", "UNREAD_EXPIRING" -> Code.MESSAGES_EXPIRING.name();
      case "STREAM_DROPPING", "JOB_LATE_ROWS" -> Code.LATE_EVENTS.name();
      case "STREAM_BEHIND", "GROUP_SLOW", "GROUP_AWAITS_RESIZE" -> Code.CONSUMERS_BEHIND.name();
      case "JOB_FAILED", "JOB_NOT_RUNNING", "JOB_DELIVERY_FAILING" -> Code.JOB_UNHEALTHY.name();
      case "CLIENT_ID_SHARED", "DEVICE_ID_SHARED" -> Code.ID_SHARED.name();
      case "DEVICE_MISSED_MESSAGES", "LINK_GAP", "UNREAD_DELETED" -> Code.MESSAGES_LOST.name();
      case "LINK_STOPPED", "LINK_SITE_TWICE" -> Code.LINK_BROKEN.name();
      case "OUTBOX_SILENT", "OUTBOX_STALLED", "OUTBOX_BEHIND" -> Code.OUTBOX_NOT_SENDING.name();
      case "DEAD_LETTERS", "GROUP_KEEPS_DEAD_LETTERS" -> Code.DEAD_LETTERS_OPEN.name();
      case "STORE_REWOUND", "RECEIVER_REWOUND", "SENDER_REWOUND", "COPY_REFUSED" ->
          Code.RECOVERY_EVENT.name();
      case "GROUP_FILTERS_DIFFER", "GROUP_TOPICS_DIFFER" -> Code.SUBSCRIPTIONS_DIFFER.name();
      default -> stored;
    };
  }
}
