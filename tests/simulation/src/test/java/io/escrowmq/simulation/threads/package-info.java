/**
 * Runs blocking, concurrent code deterministically on a manual clock. Start with {@code
 * SeededScheduler}.
 */
package io.escrowmq.simulation.threads;
