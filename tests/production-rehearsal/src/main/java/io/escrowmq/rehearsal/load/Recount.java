package io.escrowmq.rehearsal.load;

import java.util.List;

/**
 * The comparison of one workload's inputs and effects since the start of the rehearsal.
 *
 * @param violations one line for each difference; empty if the recount is exact
 */
record Recount(String subject, String totals, List<String> violations) {}
