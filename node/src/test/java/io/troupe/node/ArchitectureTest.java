package io.troupe.node;

import static com.tngtech.archunit.base.DescribedPredicate.alwaysTrue;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.lsm.Compression;
import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.Index;
import io.troupe.lsm.StoreException;
import java.util.Arrays;

/**
 * Enforces the module dependencies listed in docs/internals/architecture.md, and forbids package
 * cycles.
 */
@AnalyzeClasses(packages = "io.troupe", importOptions = ImportOption.DoNotIncludeTests.class)
final class ArchitectureTest {
  private static final String[] MODULES = {
    "actors",
    "transport",
    "lsm",
    "lease",
    "sharding",
    "osd",
    "mrc",
    "gateway",
    "fuse",
    "backup",
    "s3",
    "csi",
    "node"
  };

  /**
   * Released types that the engine's subpackages need. Programs import them from the package of
   * {@code Store}, which uses those subpackages, so they cannot move to a lower package.
   */
  private static final DescribedPredicate<JavaClass> RELEASED_ENGINE_TYPES =
      belongToAnyOf(Compression.class, CorruptionException.class, Index.class, StoreException.class)
          .onResultOf(JavaClass::getBaseComponentType);

  private ArchitectureTest() {}

  private static ArchRule uses(String module, String... others) {
    String[] forbidden =
        Arrays.stream(MODULES)
            .filter(m -> !m.equals(module) && !Arrays.asList(others).contains(m))
            .map(m -> "io.troupe." + m + "..")
            .toArray(String[]::new);
    return noClasses()
        .that()
        .resideInAPackage("io.troupe." + module + "..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(forbidden);
  }

  @ArchTest static final ArchRule ACTORS = uses("actors");
  @ArchTest static final ArchRule TRANSPORT = uses("transport", "actors");

  @ArchTest static final ArchRule LSM = uses("lsm");

  @ArchTest static final ArchRule LEASE = uses("lease", "actors", "lsm");

  @ArchTest static final ArchRule SHARDING = uses("sharding", "actors", "lsm", "lease");

  @ArchTest static final ArchRule OSD = uses("osd", "actors", "transport", "lsm", "sharding");

  @ArchTest static final ArchRule MRC = uses("mrc", "actors", "lsm", "sharding");

  @ArchTest static final ArchRule GATEWAY = uses("gateway", "actors", "transport", "sharding");

  @ArchTest static final ArchRule FUSE = uses("fuse", "actors", "gateway");
  @ArchTest static final ArchRule BACKUP = uses("backup", "actors", "gateway");
  @ArchTest static final ArchRule S3 = uses("s3", "actors", "gateway");

  @ArchTest static final ArchRule CSI = uses("csi", "actors", "gateway", "fuse");

  @ArchTest
  static final ArchRule PACKAGES_HAVE_NO_CYCLES =
      slices()
          .matching("io.troupe.(**)")
          .should()
          .beFreeOfCycles()
          .ignoreDependency(alwaysTrue(), RELEASED_ENGINE_TYPES)
          // Programs import the audit log's records, which both describe and travel in commands.
          .ignoreDependency(
              belongToAnyOf(VolumeCommand.class), belongToAnyOf(AuditEntry.class, AuditPage.class));

  /** Ensures that no cycle of classes can pass through the exempted types. */
  @ArchTest
  static final ArchRule RELEASED_ENGINE_TYPES_USE_NOTHING_ELSE =
      classes()
          .that(RELEASED_ENGINE_TYPES)
          .should()
          .onlyDependOnClassesThat(
              resideOutsideOfPackage("io.troupe..")
                  .or(RELEASED_ENGINE_TYPES)
                  .onResultOf(JavaClass::getBaseComponentType));

  @ArchTest
  static final ArchRule LSM_ENGINE_DOES_NOT_USE_PEKKO =
      noClasses()
          .that()
          .resideInAPackage("io.troupe.lsm..")
          .and()
          .resideOutsideOfPackage("io.troupe.lsm.pekko..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.pekko..");

  @ArchTest
  static final ArchRule FUSE_DOES_NOT_USE_PEKKO =
      noClasses()
          .that()
          .resideInAPackage("io.troupe.fuse..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.pekko..");

  /** These classes continue the gateway actor's own work. All others must send a named request. */
  @ArchTest
  static final ArchRule ONLY_CONTINUATIONS_RESUME_THE_GATEWAY_ACTOR =
      noClasses()
          .that()
          .haveNameNotMatching(
              ".*\\.(GatewayActorTimer|WriteMemoryBudget|OpenFileTable|SmallFilePrefetcher|ChangeBarrier)")
          .should()
          .accessTargetWhere(
              DescribedPredicate.<JavaAccess<?>>describe(
                  "the gateway actor receives a closure",
                  access ->
                      access.getTargetOwner().isAssignableTo(GatewayMailbox.class)
                          && access.getName().matches("run|execute|deliver")));
}
