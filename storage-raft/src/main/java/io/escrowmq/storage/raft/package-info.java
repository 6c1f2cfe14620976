/**
 * The replicated storage engine. The servers of a group use SOFAJRaft to agree on every log chunk
 * that the leader produces for its commitlog, and each server writes the committed chunks to its
 * own commitlog.
 *
 * <p><b>Where to start.</b> {@link ShardGroup} is this server's member of one group. {@link
 * LeaderProposer} proposes the chunks of the leader's store, {@link ShardStateMachine} applies
 * committed chunks to every member's store, and {@link LogChunkCodec} encodes a chunk. {@link
 * CatchUpFetcher} fetches the data that JRaft can no longer supply. {@link StoreBootstrapper}
 * bootstraps a group from the data of a single server or a backup, which {@link RaftShardFiles} put
 * in place. {@link WitnessMember} is a voter without a store, which serves as the third member next
 * to two members with stores. {@link MemberTransport} in the package {@code members} is a server's
 * single port: every peer must authenticate as a member, and no peer-named class is deserialized.
 *
 * <p>The content of the chunks, and how a store applies them, is defined in {@code
 * io.escrowmq.storage.commitlog.replica}.
 *
 * <p>{@code MemberListCommitter} commits every change of the shard map, and {@code LocalGroups}
 * opens and closes a server's groups by that map. The pure class {@code MoveStateMachine} has the
 * steps of a replica's move ({@code docs/internals/formats/raft.md}). {@code OfflineRescue} has the
 * rules of a rescue, and {@code RescueCoordinator} those of the next start.
 */
@NullMarked
package io.escrowmq.storage.raft;

import org.jspecify.annotations.NullMarked;
