package io.escrowmq.archive;

import io.escrowmq.spi.storage.OwnCommand;

/** A condition of the archive that needs an operator. */
public record ArchiveProblem(Kind kind, String detail, String remedy) {

  static final ArchiveProblem NOT_TAKEN =
      new ArchiveProblem(
          Kind.NOT_TAKEN,
          "this store is a restored or copied one, so it reads the archive but does not change it",
          "If the original store will never run again, run './mq archive take'. Until then, new messages stay on the local disk.");

  public ArchiveProblem {
    remedy = OwnCommand.in(remedy);
  }

  /** The kinds of problems. */
  public enum Kind {
    /** The store is a copy that has not taken the archive over. */
    NOT_TAKEN,
    /** Requests to the bucket fail. */
    UNREACHABLE,
    /** An object is missing or does not match its checksum. */
    DAMAGED,
    /**
     * A message has waited for its upload for more than twice {@code ArchiveOptions.maxWait}, and
     * for more than a minute.
     */
    BEHIND,
    /** More than 2,000 archived topics have messages. */
    TOO_MANY_TOPICS,
    /** The bucket rejects the deletion of an expired object. */
    UNDELETABLE
  }
}
