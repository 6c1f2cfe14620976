/** Tests of the exported metrics. */
package io.escrowmq.server.metrics;
