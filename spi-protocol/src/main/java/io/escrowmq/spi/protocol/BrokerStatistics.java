package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.stalls.StallCause;
import java.util.Locale;

/**
 * The names in {@link Operations#statistics} that code looks up. The writer and the readers of a
 * statistic share its constant. The Prometheus names are derived from the values, which therefore
 * never change.
 */
public final class BrokerStatistics {

  public static final String SENT_MESSAGES_TOTAL = "sent-messages-total";
  public static final String SENT_BYTES_TOTAL = "sent-bytes-total";
  public static final String PULLED_MESSAGES_TOTAL = "pulled-messages-total";
  public static final String OVERLOADED_REFUSALS_TOTAL = "overloaded-refusals-total";

  public static final String TOPICS = "topics";
  public static final String CONSUMER_GROUPS = "consumer-groups";
  public static final String CLIENTS = "clients";
  public static final String CONSUMERS = "consumers";
  public static final String PRODUCERS = "producers";
  public static final String SHARED_CLIENT_IDS = "shared-client-ids";

  public static final String TRANSACTIONS_OPEN = "transactions-open";
  public static final String TRANSACTIONS_PARKED = "transactions-parked";

  public static final String SAGAS_RUNNING = "sagas-running";
  public static final String SAGAS_TURNING_BACK = "sagas-turning-back";
  public static final String SAGAS_FAILING = "sagas-failing";
  public static final String SAGAS_PARKED = "sagas-parked";
  public static final String SAGAS_STEPS_ALTERNATING = "sagas-steps-alternating";
  public static final String SAGAS_EVENTS_WAITING = "sagas-events-waiting";
  public static final String SAGAS_OLDEST_EVENT_MS = "sagas-oldest-event-ms";
  public static final String FORWARD_WAITING_MESSAGES = "forward-waiting-messages";
  public static final String FORWARD_OLDEST_MS = "forward-oldest-ms";
  public static final String CATALOG_FAILING_MS = "catalog-failing-ms";

  public static final String LINK_SITES = "link-sites";
  public static final String LINK_SITES_CONNECTED = "link-sites-connected";
  public static final String LINK_SITES_SILENT = "link-sites-silent";
  public static final String LINK_SITES_STOPPED = "link-sites-stopped";
  public static final String LINK_SITES_WITH_GAP = "link-sites-with-gap";
  public static final String LINK_SITES_RESET = "link-sites-reset";
  public static final String LINK_SITES_DUPLICATED = "link-sites-duplicated";

  public static final String STORE_REWINDS = "store-rewinds";
  public static final String STORE_REWIND_LOST_MESSAGES = "store-rewind-lost-messages";
  public static final String CLOCK_JUMPED_AHEAD_MS = "clock-jumped-ahead-ms";
  public static final String HISTORY_BYTES = "history-bytes";

  public static final String SECRETS_UNENCRYPTED = "secrets-unencrypted";
  public static final String SECRETS_UNREADABLE = "secrets-unreadable";
  public static final String KEY_FILE_UNUSABLE = "key-file-unusable";
  public static final String DELAYED_FAILING = "delayed-failing";

  /** A histogram: see {@link #BUCKET_INFIX} and {@link #SUM_SUFFIX}. */
  public static final String ACKNOWLEDGE_US = "acknowledge-us";

  /** A histogram: see {@link #BUCKET_INFIX} and {@link #SUM_SUFFIX}. */
  public static final String TRANSACTION_DECISION_MS = "transaction-decision-ms";

  /**
   * Joins a histogram's name and a bucket's upper bound, which is a number or {@link #UNBOUNDED}.
   */
  public static final String BUCKET_INFIX = "-bucket-";

  /** The upper bound of a histogram's last bucket. */
  public static final String UNBOUNDED = "inf";

  /** Follows a histogram's name in the name of the sum of its values. */
  public static final String SUM_SUFFIX = "-sum";

  private BrokerStatistics() {}

  /** Returns the name of the counter of slow sends with the given cause. */
  public static String slowSendsTotal(StallCause cause) {
    return "slow-sends-" + cause.name().toLowerCase(Locale.ROOT) + "-total";
  }
}
