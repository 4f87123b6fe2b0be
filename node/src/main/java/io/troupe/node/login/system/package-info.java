/**
 * The accounts of the machine that the node runs on, by whatever its name service is: files, SSSD,
 * NIS.
 */
@NullMarked
package io.troupe.node.login.system;

import org.jspecify.annotations.NullMarked;
