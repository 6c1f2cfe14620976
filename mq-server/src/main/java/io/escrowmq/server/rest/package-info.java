/**
 * The code that all routes of the REST API v1 share: route annotations, the caller and broker of a
 * request, errors, paging, and the merging of several brokers' responses.
 *
 * <p>The controllers are in one subpackage for each subject; start with {@code topics}. Every
 * controller calls the broker's services and translates the results. {@link
 * io.escrowmq.server.rest.ApiExceptionHandler} turns errors into problem+json with a stable {@code
 * code} and a {@code hint}. A request first passes the packages {@code guard} and {@code
 * forwarding}.
 *
 * <p>A new route needs {@code @RequiresRole}, Javadoc from which {@code openapi.json} is
 * regenerated, a row in {@code docs/reference/rights.md}, and a call in {@code
 * ClusterComparisonIT}. If several brokers answer it together, {@code @MergedBy} names its {@code
 * MergeFunction}: a {@code SortedPageMerge} for a list, otherwise one that uses {@code
 * BrokerResponses}, which has the rule for missing brokers. Exports use {@code @StreamMergedBy}.
 */
@NullMarked
package io.escrowmq.server.rest;

import org.jspecify.annotations.NullMarked;
