/**
 * Tracks clients and their group memberships, and notifies members of changes. The state is in
 * memory only and is rebuilt from heartbeats after a restart.
 */
@NullMarked
package io.escrowmq.broker.members;

import org.jspecify.annotations.NullMarked;
