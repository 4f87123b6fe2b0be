import io.troupe.actors.policy.OsdInfo;
import io.troupe.actors.policy.PlacementPolicy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Prefers the OSDs that are least full. "least-used:ZONE" also keeps data out of that zone. */
public class LeastUsedPlacement implements PlacementPolicy {
  @Override
  public String name() {
    return "least-used";
  }

  @Override
  public Map<OsdInfo, Double> weigh(List<OsdInfo> osds, String avoidedZone) {
    Map<OsdInfo, Double> weights = new HashMap<>();
    for (OsdInfo osd : osds) {
      if (avoidedZone.isEmpty() || !osd.zone().equals(avoidedZone)) {
        double freeShare = (osd.freeBytes() + 1.0) / (osd.capacityBytes() + 1.0);
        weights.put(osd, freeShare * freeShare);
      }
    }
    return weights;
  }
}
