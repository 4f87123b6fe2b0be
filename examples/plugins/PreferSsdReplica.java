import io.troupe.actors.policy.OsdInfo;
import io.troupe.actors.policy.ReplicaSelectionPolicy;
import java.util.List;

/** Reads from a copy on an OSD with the label disk=ssd, or else from the nearest copy. */
public class PreferSsdReplica implements ReplicaSelectionPolicy {
  @Override
  public String name() {
    return "prefer-ssd";
  }

  @Override
  public OsdInfo select(Read read, List<OsdInfo> replicas, String argument) {
    return replicas.stream()
        .filter(osd -> osd.label("disk").equals("ssd"))
        .findFirst()
        .or(read::localReplica)
        .orElse(replicas.getFirst());
  }
}
