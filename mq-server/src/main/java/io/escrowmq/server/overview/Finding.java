package io.escrowmq.server.overview;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.storage.OwnCommand;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A condition that an operator should know about.
 *
 * @param count the number of affected transactions, messages or clients
 * @param subject the affected group or other subject, if there is one
 * @param since when the condition began, if known
 * @param text a one-sentence description
 * @param page the console page with the details
 * @param command the command that shows the details
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Finding(
    Code code,
    Severity severity,
    @Nullable Long count,
    @Nullable String subject,
    @Nullable Instant since,
    String text,
    String page,
    String command) {

  public Finding {
    text = OwnCommand.in(text);
    command = OwnCommand.in(command);
  }

  /** The urgency of a finding. */
  public enum Severity {
    /** An operator must act. */
    ACT,
    /** The condition may resolve by itself. */
    LOOK
  }

  /** The kind of a finding. */
  public enum Code {
    /** The server accepts no messages. */
    NOT_ACCEPTING(Severity.ACT),
    /** Messages are accepted, but the store is degraded. */
    STORE_DEGRADED(Severity.ACT),
    /**
     * The store's database lacks indexes that the server cannot create. The text has the
     * statements.
     */
    STORE_INDEXES_OUTDATED(Severity.LOOK),
    /**
     * The store was restored or copied, and uploads nothing to the archive until an operator
     * confirms with {@code mq archive take} that the original store is gone.
     */
    ARCHIVE_NOT_TAKEN(Severity.ACT),
    /** Requests to the archive's bucket fail. */
    ARCHIVE_UNREACHABLE(Severity.ACT),
    /** An archived object is missing or damaged. */
    ARCHIVE_DAMAGED(Severity.ACT),
    /** Messages have waited for their upload for more than twice the configured time. */
    ARCHIVE_BEHIND(Severity.ACT),
    /** More archived topics have messages than a broker supports. */
    ARCHIVE_TOO_MANY_TOPICS(Severity.ACT),
    /** The bucket rejects the deletion of an expired object, for example under a legal hold. */
    ARCHIVE_UNDELETABLE(Severity.LOOK),
    /** A port's certificate expires soon, or a changed certificate cannot be used. */
    CERTIFICATE(Severity.ACT),
    /** The store has users' secrets that are not encrypted. */
    SECRETS_UNENCRYPTED(Severity.LOOK),
    /** Users' secrets cannot be decrypted, because their key is lost or their rows are damaged. */
    SECRETS_UNREADABLE(Severity.ACT),
    /** The file with the encryption keys has become missing, unreadable or invalid. */
    KEY_FILE_UNUSABLE(Severity.ACT),
    /** Delayed messages or retries are due, but the store fails to release them. */
    DELAYED_FAILING(Severity.ACT),
    /** A stored ACL entry does not match the resources that it appears to name. */
    PERMISSION_WITHOUT_EFFECT(Severity.ACT),
    /** The settings of a user, topic, group or other object differ between brokers. */
    BROKERS_DIFFER(Severity.LOOK),
    /** A broker cannot follow the catalog, and may miss changes such as revocations. */
    CATALOG_FAILING(Severity.ACT),
    /** The last call to the LDAP directory or the OpenID provider failed. */
    LOGIN_PROVIDER_DOWN(Severity.ACT),
    /** Transactions are parked: their check-backs are used up, and an operator must decide them. */
    TRANSACTIONS_PARKED(Severity.ACT),
    /** An operator has proposed commits or rollbacks that a second operator must confirm. */
    DECISIONS_PROPOSED(Severity.ACT),
    /** Transactions are open, and no producer of their group is connected to answer check-backs. */
    TRANSACTIONS_WITHOUT_PRODUCER(Severity.LOOK),
    /**
     * Senders without a producer group have left transactions that other producers may not roll
     * back.
     */
    TRANSACTIONS_ORPHANED(Severity.LOOK),
    /**
     * Requests contradicted recorded decisions in the last 24 hours, such as a commit after a
     * rollback.
     */
    TRANSACTION_CONFLICTS(Severity.LOOK),
    /** Sagas are parked: the broker no longer retries their steps, and waits for an operator. */
    SAGAS_PARKED(Severity.ACT),
    /** Steps of sagas have failed ten times or more. */
    SAGAS_FAILING(Severity.LOOK),
    /** Sagas wait for a step to which no service has ever subscribed. */
    SAGA_STEP_UNSERVED(Severity.ACT),
    /** Services with different databases use the same name for a saga step. */
    SAGA_STEP_SHARED(Severity.ACT),
    /** Saga starts and step replies have waited for more than 10 s. */
    SAGAS_STALLED(Severity.ACT),
    /** Enqueued messages, saga starts or step replies wait for another shard. */
    FORWARDS_STALLED(Severity.ACT),
    /**
     * Tasks of a stream application have stopped at an event that fails, and wait for an operator.
     */
    STREAM_PARKED(Severity.ACT),
    /** The last commit of a stream application was rejected, usually because of a limit. */
    STREAM_REFUSED(Severity.ACT),
    /** A stream application has pending events but no running instance. */
    STREAM_WITHOUT_INSTANCE(Severity.ACT),
    /** A stream application has pending events that have reached half their retention time. */
    STREAM_NEAR_RETENTION(Severity.ACT),
    /** The reset of a stream application has started but not finished. */
    STREAM_HALF_RESET(Severity.ACT),
    /** A stream application has recently dropped late events. */
    STREAM_DROPPING(Severity.ACT),
    /** The watermark of a stream application does not advance. */
    STREAM_STALLED(Severity.ACT),
    /** A stream application is running but does not keep up. */
    STREAM_BEHIND(Severity.LOOK),
    /** An SQL job has crashed the worker process repeatedly, so the server has stopped the job. */
    JOB_FAILED(Severity.ACT),
    /** An SQL job cannot start or proceed, or its last change is incomplete. */
    JOB_NOT_RUNNING(Severity.ACT),
    /** The destination of an SQL job has been unavailable for a minute, or rejects a message. */
    JOB_DELIVERY_FAILING(Severity.ACT),
    /** Rows of an SQL job have come too late for its results within the last hour. */
    JOB_LATE_ROWS(Severity.LOOK),
    /**
     * An SQL job runs a script that can give wrong results, and that would be refused as a new job.
     */
    JOB_DEFECT(Severity.LOOK),
    /** The file with the destinations of SQL jobs has become missing or invalid. */
    DESTINATIONS_FILE_UNUSABLE(Severity.ACT),
    /** A group has unconsumed messages and no consumer. */
    GROUP_WITHOUT_MEMBER(Severity.ACT),
    /** A group has unconsumed messages and has had no consumer for a long time. */
    GROUP_ABANDONED(Severity.LOOK),
    /** Messages failed in a group and wait for a retry. */
    GROUP_FAILING(Severity.LOOK),
    /** A group that consumes in order has stopped at a message. */
    GROUP_BLOCKED(Severity.ACT),
    /** An operator has paused a group. */
    GROUP_PAUSED(Severity.LOOK),
    /** A group does not keep up. */
    GROUP_SLOW(Severity.LOOK),
    /** An ordered group lags, and has not finished the messages from before a resize. */
    GROUP_AWAITS_RESIZE(Severity.LOOK),
    /** A group uses both POP and pulls on a server of an earlier release, which delivers twice. */
    GROUP_MIXED_MODES(Severity.ACT),
    /** Clients of a group share a client id, so they all receive the same messages. */
    CLIENT_ID_SHARED(Severity.ACT),
    /** Devices with the same client id keep disconnecting each other. */
    DEVICE_ID_SHARED(Severity.ACT),
    /** Devices use at least 80 percent of a limit, in total or for one user. */
    DEVICE_LIMIT_NEAR(Severity.LOOK),
    /** Messages were deleted before the session of a device had read them. */
    DEVICE_MISSED_MESSAGES(Severity.ACT),
    /**
     * Other brokers hold part of a topic that devices read, and devices do not receive that part.
     */
    DEVICE_TOPIC_ELSEWHERE(Severity.ACT),
    /** A linked site has had no contact for 15 minutes. */
    LINK_SILENT(Severity.ACT),
    /** A queue or topic of a link is not being copied. */
    LINK_STOPPED(Severity.ACT),
    /** The source of a link deleted messages before they were copied. */
    LINK_GAP(Severity.ACT),
    /** A linked store was wiped or restored, or lost its last writes. */
    LINK_SITE_RESET(Severity.LOOK),
    /**
     * Two servers with different stores link under the same site name, and one of them is refused.
     */
    LINK_SITE_TWICE(Severity.ACT),
    /** The relay of an application's outbox table has not reported for a minute. */
    OUTBOX_SILENT(Severity.ACT),
    /** A server has failed for 10 s to send the rows of a configured outbox or intake table. */
    OUTBOX_STALLED(Severity.ACT),
    /** A committed row of an outbox or intake table has waited for more than a minute. */
    OUTBOX_BEHIND(Severity.ACT),
    /** An outbox or intake table has rows that cannot be sent. */
    OUTBOX_REJECTED(Severity.ACT),
    /** Messages of a group became dead letters in the last 24 hours and have not been resent. */
    DEAD_LETTERS(Severity.LOOK),
    /**
     * The broker's store lost acknowledged writes, for example in a failover to a lagging standby.
     */
    STORE_REWOUND(Severity.ACT),
    /** The database of a receiving application went back in time. */
    RECEIVER_REWOUND(Severity.ACT),
    /** The database of a sending application went back in time. */
    SENDER_REWOUND(Severity.ACT),
    /** An application on a copy of a database was refused. */
    COPY_REFUSED(Severity.ACT),
    /** Messages were deleted before they were read. */
    UNREAD_DELETED(Severity.ACT),
    /** Retention will soon delete messages that a group has not read. */
    UNREAD_EXPIRING(Severity.ACT),
    /** A group keeps old unfinished messages, which fill the store. */
    GROUP_KEEPS_BACKLOG(Severity.ACT),
    /** A group keeps old messages of a topic to which none of its running consumers subscribes. */
    GROUP_KEEPS_UNSUBSCRIBED(Severity.LOOK),
    /** A group keeps open dead letters that are over a day old, which delays inbox cleaning. */
    GROUP_KEEPS_DEAD_LETTERS(Severity.LOOK),
    /**
     * The group of a listener with an inbox, or of a saga step, does not keep unfinished messages;
     * or a server of an earlier release ignores a group's retention.
     */
    GROUP_NOT_KEEPING(Severity.LOOK),
    /** A group without a start position has started behind messages that are still stored. */
    GROUP_SKIPPED_BACKLOG(Severity.LOOK),
    /**
     * A group's consumers with different filters skipped each other's messages in the last 24
     * hours.
     */
    GROUP_FILTERS_DIFFER(Severity.LOOK),
    /** Queues are not read, because only some members of a group subscribe to their topic. */
    GROUP_TOPICS_DIFFER(Severity.ACT),
    /**
     * The official push consumer in POP mode may have dropped failed messages without a dead letter
     * in the last 24 hours.
     */
    GROUP_POSSIBLE_DROPS(Severity.LOOK),
    /** A compacted topic has a key in more than one queue, and keeps the key's old value. */
    COMPACTION_KEYS_SPLIT(Severity.ACT),
    /**
     * The wall clock jumped ahead. Retention does not count the skipped time, so messages are kept
     * longer by that amount.
     */
    TIME_UNSEEN(Severity.LOOK),
    /** Messages were rejected in the last minute because too many were in flight. */
    OVERLOADED(Severity.LOOK);

    private final Severity severity;

    Code(Severity severity) {
      this.severity = severity;
    }

    /** Returns the severity of this kind of finding. */
    public Severity severity() {
      return severity;
    }
  }
}
