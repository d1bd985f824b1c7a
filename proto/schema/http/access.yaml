paths:
  /v1/session:
    get:
      operationId: describeSession
      security: []
      summary: The authenticated user and their permissions.
      x-permissions: Nothing, so that a page can ask for a login.
      responses: { "200": { $ref: Session } }
    post:
      operationId: logIn
      security: []
      summary: Starts a cookie session for browsers. Other clients send the `authorization` header with each request.
      x-permissions: Nothing.
      requestBody: { $ref: LoginRequest }
      responses: { "200": { $ref: Session } }
    delete:
      operationId: logOut
      security: []
      summary: Ends the cookie session.
      x-permissions: Nothing.
      responses: { "204": { description: The session has ended. } }
  /v1/users:
    get:
      operationId: listUsers
      summary: Lists the users that authenticate with a password.
      x-permissions: describe on the cluster
      responses: { "200": { $ref: UserList } }
  /v1/users/{user}:
    put:
      operationId: setPassword
      summary: Sets or changes a user's password.
      x-permissions: alter on the cluster
      parameters:
        - { name: user, in: path, required: true, schema: { type: string } }
        - {
            name: replace,
            in: query,
            description: If false an existing user is an error.,
            schema: { type: boolean, default: true },
          }
        - { $ref: dryRun }
      requestBody: { $ref: PasswordRequest }
      description: |
        Requires TLS unless the request comes from the broker's own host. Only a password verifier is stored.
      responses: { "204": { description: The password is set. } }
    delete:
      operationId: removeUser
      summary: Removes a user. The user's ACLs are kept.
      x-permissions: alter on the cluster
      parameters: [{ name: user, in: path, required: true, schema: { type: string } }, { $ref: dryRun }]
      responses: { "204": { description: The user is removed. } }
  /v1/acls:
    get:
      operationId: listAcls
      summary: Lists ACLs.
      x-permissions: describe on the cluster
      responses: { "200": { $ref: AclList } }
    post:
      operationId: createAcls
      summary: Creates ACLs atomically. An ACL that already exists is not an error.
      x-permissions: alter on the cluster
      parameters: [{ $ref: dryRun }]
      requestBody: { $ref: AclRequest }
      responses: { "200": { $ref: AclChange } }
    delete:
      operationId: deleteAcls
      summary: Deletes exactly these ACLs atomically, and returns those that existed.
      x-permissions: alter on the cluster
      parameters: [{ $ref: dryRun }]
      requestBody: { $ref: AclRequest }
      responses: { "200": { $ref: AclList } }
  /v1/access:
    get:
      operationId: checkAccess
      summary: Checks whether a user is authorized for an operation, and returns the deciding ACL.
      x-permissions: describe on the cluster
      parameters:
        - { name: principal, in: query, required: true, description: "Such as `User:alice`.", schema: { type: string } }
        - { name: operation, in: query, required: true, schema: { $ref: "#/components/schemas/Operation" } }
        - { name: resourceType, in: query, required: true, schema: { $ref: "#/components/schemas/AclResourceType" } }
        - { name: resourceName, in: query, required: true, schema: { type: string } }
        - { name: host, in: query, schema: { type: string, default: 127.0.0.1 } }
      responses: { "200": { $ref: AccessDecision } }
  /v1/quotas:
    get:
      operationId: listQuotas
      summary: Lists the rate quotas of users, client ids and addresses.
      x-permissions: describe-configs on the cluster
      responses: { "200": { $ref: QuotaList } }
    patch:
      operationId: changeQuotas
      summary: Sets and removes quotas atomically.
      x-permissions: alter-configs on the cluster
      parameters: [{ $ref: dryRun }]
      requestBody: { $ref: QuotaRequest }
      responses: { "204": { description: The quotas are applied. } }
schemas:
  Session:
    type: object
    required: [user, mustLogIn, canLogIn, endsAtMs, isReadOnly, isRestricted, rights]
    properties:
      user: { type: [string, "null"], description: Null for an unauthenticated client. }
      mustLogIn: { type: boolean, description: Whether other requests require authentication. }
      canLogIn: { type: boolean }
      endsAtMs: { type: [integer, "null"] }
      isReadOnly: { type: boolean, description: Whether the console is read-only. }
      usesExternalRegistry: { type: boolean, description: Present and true if the broker has `schema.registry.url`. }
      isRestricted:
        type: boolean
        description: Whether ACLs apply to the user, so that lists omit what the user may not describe. False for a super user.
      rights:
        {
          type: array,
          items: { enum: [describe-cluster, alter-cluster, create-topics, alter-cluster-configs, change-schemas] },
          description: The user's cluster-wide permissions.,
        }
  LoginRequest:
    type: object
    required: [user, password]
    properties:
      user: { type: string }
      password: { type: string }
  UserList:
    type: object
    required: [users]
    properties:
      users: { type: array, items: { $ref: User } }
  User:
    type: object
    required: [name, mechanisms]
    properties:
      name: { type: string }
      mechanisms: { type: array, items: { enum: [SCRAM-SHA-256, SCRAM-SHA-512] } }
  PasswordRequest:
    type: object
    required: [password]
    properties:
      password: { type: string }
  AclOperation: { anyOf: [{ $ref: Operation }, { enum: [all] }] }
  Operation:
    enum:
      [
        read,
        write,
        create,
        delete,
        alter,
        describe,
        cluster-action,
        describe-configs,
        alter-configs,
        idempotent-write,
        create-tokens,
        describe-tokens,
      ]
  AclResourceType:
    enum: [topic, group, cluster, transactional-id, delegation-token, user]
  Acl:
    type: object
    required: [principal, host, permission, operation, resourceType, pattern, resourceName]
    properties:
      principal: { type: string }
      host: { type: string }
      permission: { enum: [allow, deny] }
      operation: { $ref: AclOperation }
      resourceType: { $ref: AclResourceType }
      pattern: { enum: [literal, prefixed] }
      resourceName: { type: string }
  AclList:
    type: object
    required: [acls]
    properties:
      acls: { type: array, items: { $ref: Acl } }
  AclRequest:
    type: object
    required: [acls]
    properties:
      acls: { type: array, items: { $ref: Acl } }
  AclChange:
    type: object
    required: [warnings]
    properties:
      warnings: { type: array, items: { type: string }, description: Warnings about ACLs that have no effect. }
  AccessDecision:
    type: object
    required: [isAllowed, by, isEnforced]
    properties:
      isAllowed: { type: boolean }
      by: { type: string, description: "The ACL that decides, `super user` or `default`." }
      isEnforced: { type: boolean, description: Whether the responding broker enforces ACLs. }
  QuotaList:
    type: object
    required: [quotas]
    properties:
      quotas: { type: array, items: { $ref: Quota } }
  Quota:
    type: object
    required: [key, value]
    properties:
      user:
        { type: [string, "null"], description: "Null for the default quota, which applies to users without their own." }
      clientId: { type: [string, "null"] }
      address: { type: [string, "null"] }
      key: { type: string }
      value: { type: [number, "null"], description: "In a request, null removes it." }
  QuotaRequest:
    type: object
    required: [quotas]
    properties:
      quotas: { type: array, items: { $ref: Quota } }
