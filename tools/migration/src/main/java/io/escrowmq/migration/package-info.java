/**
 * Copies the data of a running RocketMQ cluster into the store of a new server. A run reads the
 * cluster through the official client, makes a plan, copies into a storage engine and verifies the
 * result. Progress is stored in the target with every batch, so a run can be repeated at any time
 * and resumes where the previous one stopped.
 */
@NullMarked
package io.escrowmq.migration;

import org.jspecify.annotations.NullMarked;
