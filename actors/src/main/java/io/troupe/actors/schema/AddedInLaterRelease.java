package io.troupe.actors.schema;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a record component that was added in a later release. Such components come last. An older
 * release omits the component when writing and skips it when reading. A missing component gets its
 * type's empty value: 0, false, or an empty string, list or {@code Optional}.
 *
 * <p>An older release therefore loses the component when it rewrites a record. If a value must not
 * be lost, set it only once the cluster has reached a {@link
 * io.troupe.actors.directory.ProtocolVersions} at which all nodes know it.
 *
 * <p>Never remove, reorder or retype a component, since stored records contain it.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface AddedInLaterRelease {}
