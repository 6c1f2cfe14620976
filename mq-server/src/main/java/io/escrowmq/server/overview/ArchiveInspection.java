package io.escrowmq.server.overview;

import io.escrowmq.archive.ArchiveProblem;

/** The part of a {@link BrokerInspection} that reports the problems of the archive. */
record ArchiveInspection(BrokerInspection inspection) {

  void report(ArchiveProblem problem) {
    Finding.Code code =
        switch (problem.kind()) {
          case NOT_TAKEN -> Finding.Code.ARCHIVE_NOT_TAKEN;
          case UNREACHABLE -> Finding.Code.ARCHIVE_UNREACHABLE;
          case DAMAGED -> Finding.Code.ARCHIVE_DAMAGED;
          case BEHIND -> Finding.Code.ARCHIVE_BEHIND;
          case TOO_MANY_TOPICS -> Finding.Code.ARCHIVE_TOO_MANY_TOPICS;
        };
    inspection.add(
        code,
        new BrokerInspection.FindingSubject(null, null, null),
        problem.detail() + ". " + problem.remedy(),
        new DetailsLink("archive", "archive status"));
  }
}
