package io.troupe.actors.directory;

import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.policy.NodeLabels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The sites of a volume's copies, as in {@code --sites a,a,b}. A group of N members takes the first
 * N entries, and the list repeats if it is shorter. Masters belong in the first site.
 *
 * <p>The list is stored in front of the volume's placement policy, as in {@code
 * sites=a,a,b;label:disk=ssd}, so that replica sets belong to the two together. No policy's name
 * has an equals sign.
 *
 * @param names empty if the copies may be anywhere
 */
public record SiteList(List<String> names) {
  public static final SiteList NONE = new SiteList(List.of());

  private static final String PREFIX = "sites=";

  public SiteList {
    names = List.copyOf(names);
  }

  /**
   * Parses a user's list, or {@code none}.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static SiteList parse(String text) {
    SiteList sites = text.equals(NodeLabels.NO_SITE) ? NONE : split(text);
    sites
        .problem()
        .ifPresent(
            problem -> {
              throw new IllegalArgumentException(problem);
            });
    return sites;
  }

  private static SiteList split(String text) {
    return new SiteList(Arrays.stream(text.split(",", -1)).map(String::strip).toList());
  }

  /** Returns why the list is invalid, if it is. */
  public Optional<String> problem() {
    if (names.size() > Redundancy.MAX_COPIES) {
      return Optional.of(
          "name at most %d sites, one for each copy, not %d"
              .formatted(Redundancy.MAX_COPIES, names.size()));
    }
    return names.stream()
        .filter(name -> !NodeLabels.isSiteName(name))
        .findFirst()
        .map(
            name ->
                "\"%s\" is not a site name: name the site of each copy, as in a,a,b"
                    .formatted(name));
  }

  /** Returns the sites of a {@link VolumePolicyNames#placement}. */
  public static SiteList inPlacement(String placement) {
    if (!placement.startsWith(PREFIX)) {
      return NONE;
    }
    int end = placement.indexOf(';');
    return split(placement.substring(PREFIX.length(), end < 0 ? placement.length() : end));
  }

  /** Returns a {@link VolumePolicyNames#placement} without its sites. */
  public static String policyInPlacement(String placement) {
    if (!placement.startsWith(PREFIX)) {
      return placement;
    }
    int end = placement.indexOf(';');
    return end < 0 ? "" : placement.substring(end + 1);
  }

  /** Returns the {@link VolumePolicyNames#placement} with these sites and a policy. */
  public String toPlacement(String policy) {
    return isEmpty() ? policy : PREFIX + this + (policy.isEmpty() ? "" : ";" + policy);
  }

  public boolean isEmpty() {
    return names.isEmpty();
  }

  /** Whether copies may be in that site. */
  public boolean allows(String site) {
    return isEmpty() || names.contains(site);
  }

  /** Whether masters and unreplicated files belong in that site. */
  public boolean isPrimary(String site) {
    return isEmpty() || names.getFirst().equals(site);
  }

  /** Returns the site of each member of a group; empty if there are no sites. */
  public List<String> slots(int members) {
    return isEmpty()
        ? List.of()
        : IntStream.range(0, members).mapToObj(i -> names.get(i % names.size())).toList();
  }

  /** Returns how many members of a group belong in a site. */
  public int share(String site, int members) {
    return Collections.frequency(slots(members), site);
  }

  /**
   * Returns the slots of a group that are not filled.
   *
   * @param occupied the site of each present member
   */
  public List<String> vacancies(List<String> occupied, int members) {
    List<String> vacant = new ArrayList<>(slots(members));
    occupied.forEach(vacant::remove);
    return vacant;
  }

  @Override
  public String toString() {
    return isEmpty() ? NodeLabels.NO_SITE : String.join(",", names);
  }
}
