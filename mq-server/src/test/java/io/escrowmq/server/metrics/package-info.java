/** What monitoring systems read. */
package io.escrowmq.server.metrics;
