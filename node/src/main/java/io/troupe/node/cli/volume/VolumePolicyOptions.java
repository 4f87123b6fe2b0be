package io.troupe.node.cli.volume;

import io.troupe.actors.directory.SiteList;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.policy.PolicyKind;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * The options by which {@code mkvol}, {@code chvol} and {@code backup restore} name a volume's
 * policies.
 */
public final class VolumePolicyOptions {
  @Option(
      names = "--placement",
      paramLabel = "NAME",
      description =
          "policy that chooses the OSDs of new files: free-space (the default), label:KEY=VALUE, or a plug-in")
  private @Nullable String placement;

  @Option(
      names = "--replica-selection",
      paramLabel = "NAME",
      description =
          "policy that chooses the copy that a client reads: local-first (the default), or a plug-in")
  private @Nullable String replicaSelection;

  @Option(
      names = "--authorization",
      paramLabel = "NAME",
      description = "plug-in that may refuse the requests of clients, or none (the default)")
  private @Nullable String authorization;

  @Option(
      names = "--sites",
      paramLabel = "LIST",
      converter = SiteListConverter.class,
      description =
          "the site of each copy of data and metadata, as in a,a,b, or none (the default); masters stay in the first site")
  private @Nullable SiteList sites;

  static final class SiteListConverter implements ITypeConverter<SiteList> {
    @Override
    public SiteList convert(String text) {
      try {
        return SiteList.parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }

  Optional<SiteList> sites() {
    return Optional.ofNullable(sites);
  }

  /** Returns the policies that were given. */
  Map<PolicyKind, String> given() {
    Map<PolicyKind, String> given = new EnumMap<>(PolicyKind.class);
    Optional.ofNullable(placement).ifPresent(name -> given.put(PolicyKind.PLACEMENT, name));
    Optional.ofNullable(replicaSelection)
        .ifPresent(name -> given.put(PolicyKind.REPLICA_SELECTION, name));
    Optional.ofNullable(authorization).ifPresent(name -> given.put(PolicyKind.AUTHORIZATION, name));
    return given;
  }

  /** Returns the policies of a new volume. */
  public VolumePolicyNames names() {
    return appliedTo(VolumePolicyNames.DEFAULT);
  }

  /** Replaces those policies for which an option was given. */
  public VolumePolicyNames appliedTo(VolumePolicyNames base) {
    VolumePolicyNames names = base;
    for (Map.Entry<PolicyKind, String> option : given().entrySet()) {
      // A cluster that is not upgraded yet accepts only the empty name.
      boolean isDefault = option.getValue().equals(VolumePolicyNames.defaultName(option.getKey()));
      names = names.with(option.getKey(), isDefault ? "" : option.getValue());
    }
    return sites().map(names::withSites).orElse(names);
  }

  /** Returns a policy's name for output, in which the default has a name too. */
  static String displayName(PolicyKind kind, String policy) {
    return policy.isEmpty() ? VolumePolicyNames.defaultName(kind) : policy;
  }
}
