import type { DescMethod, DescService } from "@bufbuild/protobuf";
import { Health } from "@rstore/proto/grpc/health/v1/health";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import { BackupService } from "@rstore/proto/rstore/v1/backup";
import { ClusterService } from "@rstore/proto/rstore/v1/cluster";
import { KvService } from "@rstore/proto/rstore/v1/kv";
import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { WatchService } from "@rstore/proto/rstore/v1/watch";
import { etcdServices } from "../etcd/answered-calls.ts";

/** The services on the client port, except reflection. */
export const clientServices: readonly DescService[] = [
  KvService,
  LeaseService,
  WatchService,
  ClusterService,
  MaintenanceService,
  AccessService,
  BackupService,
  Health,
  ...etcdServices,
];

export const clientMethods: readonly DescMethod[] = clientServices.flatMap(({ methods }) => methods);

export const pathOf = ({ parent, name }: DescMethod): string => `/${parent.typeName}/${name}`;
