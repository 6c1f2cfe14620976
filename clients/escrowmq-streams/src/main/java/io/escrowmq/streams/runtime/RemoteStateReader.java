package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.streams.runtime.responses.ResponseFutures;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads an application's state from a broker. Thread-safe; blocks.
 *
 * @param owned the partitions that the caller owns, as of its last commit. The broker fences the
 *     read if one has been taken over. Empty for a read-only query
 */
record RemoteStateReader(
    StreamRequests broker, String application, String id, List<Take.Held> owned) {

  /**
   * Signals that another instance has taken over a partition, so the partition's rows may not match
   * the cached state.
   */
  static final class FencedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    FencedException() {
      super(null, null, false, false);
    }
  }

  /** Returns one page for each range. */
  List<ReadState.Page> pages(List<ReadState.Range> ranges) {
    List<ReadState.Page> pages = new ArrayList<>(ranges.size());
    while (pages.size() < ranges.size()) {
      pages.addAll(firstPages(ranges.subList(pages.size(), ranges.size())));
    }
    return pages;
  }

  /** Returns the pages of the first ranges, as many as fit into one response. */
  List<ReadState.Page> firstPages(List<ReadState.Range> ranges) {
    List<ReadState.Range> asked = ranges.subList(0, Math.min(ranges.size(), ReadState.MAX_RANGES));
    List<ReadState.Page> pages =
        ResponseFutures.await(broker.state(new ReadState(application, id, owned, asked))).pages();
    if (pages.isEmpty()) {
      throw new FencedException();
    }
    return pages;
  }

  /** Returns all rows of a range, given its first page. */
  List<ReadState.Row> allRows(ReadState.Range range, ReadState.Page first) {
    if (!first.more()) {
      return first.rows();
    }
    List<ReadState.Row> rows = new ArrayList<>(first.rows());
    ReadState.Page page = first;
    while (page.more()) {
      page = pageAfter(range, rows.get(rows.size() - 1));
      rows.addAll(page.rows());
    }
    return rows;
  }

  ReadState.Page pageAfter(ReadState.Range range, ReadState.Row row) {
    return firstPages(List.of(new ReadState.Range(range.prefix(), row.key(), range.most()))).get(0);
  }
}
