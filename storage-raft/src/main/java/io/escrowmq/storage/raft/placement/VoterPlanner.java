package io.escrowmq.storage.raft.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Plans the next change that brings a Raft group's voters closer to the {@linkplain
 * ShardPlacement#voters voters in the map}. The result depends only on the two, so any leader can
 * continue or reverse the work of another. A leader never removes itself.
 *
 * @param voters the group's current voters
 */
public record VoterPlanner(ShardPlacement placement, List<String> voters, String leader) {

  /**
   * Returns the voters after a member has been given its vote; empty if it must not get one now. A
   * complete group loses an unwanted voter in the same change, because two of four voters could
   * otherwise be in one zone. A sole voter stays, because it has no successor yet.
   */
  public Optional<List<String>> withVoter(String member) {
    List<String> wanted = placement.voters();
    if (!wanted.contains(member) || voters.contains(member)) {
      return Optional.empty();
    }
    List<String> next = new ArrayList<>(voters);
    next.add(member);
    // A removed leader may need this member as its successor.
    boolean displacesNobody = placement.running().isEmpty() && unwanted().isEmpty();
    if (voters.size() < wanted.size() || voters.size() == 1 || displacesNobody) {
      return Optional.of(next);
    }
    return unwanted().stream()
        .findFirst()
        .map(replaced -> next.stream().filter(it -> !it.equals(replaced)).toList());
  }

  /** Returns a voter that can be removed without a replacement. */
  public Optional<String> surplusVoter() {
    return unwanted().stream()
        .filter(voter -> voters.size() > placement.voters().size() || isReplaced(voter))
        .findFirst();
  }

  private boolean isReplaced(String voter) {
    return placement
        .running()
        .filter(move -> move.from().equals(voter))
        .filter(move -> move.to().isEmpty() || voters.contains(move.to()))
        .isPresent();
  }

  private List<String> unwanted() {
    List<String> wanted = placement.voters();
    return voters.stream().filter(it -> !wanted.contains(it) && !it.equals(leader)).toList();
  }
}
