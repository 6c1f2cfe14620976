/**
 * Which clients are there, in which groups, and how they hear of each other. In memory only: a
 * restart learns it again from heartbeats.
 */
@NullMarked
package io.escrowmq.broker.members;

import org.jspecify.annotations.NullMarked;
