# Every style and kind of body that Prism can read. Each operation has a bounded integer, so Prism must have read it to accept it.
# Prism ignores cookies and `content`. It misreads commas in a path, `spaceDelimited`, an object in a label or between pipes, and
# objects and repeated names in a form. The unit tests of aesp-openapi have those.
openapi: 3.1.0
info: {title: Styles, version: "1"}
security: [{key: []}]
paths:
  /simple/{a}/{b}:
    get:
      responses: &ok {"200": {description: OK, content: {application/json: {example: {}}}}}
      parameters:
        - {name: a, in: path, required: true, schema: &number {type: integer, maximum: 9}}
        - {name: b, in: path, required: true, schema: &text {type: string, enum: ["a b&c=d+e/é?#"]}}
  /label/{a}/{b}:
    get:
      responses: *ok
      parameters:
        - {name: a, in: path, required: true, style: label, schema: *number}
        - {name: b, in: path, required: true, style: label, explode: true, schema: &list {type: array, minItems: 2, items: *number}}
  /matrix/{a}/{b}/{c}:
    get:
      responses: *ok
      parameters:
        - {name: a, in: path, required: true, style: matrix, schema: *number}
        - {name: b, in: path, required: true, style: matrix, explode: true, schema: *list}
        - name: c
          in: path
          required: true
          style: matrix
          explode: true
          schema: &object {type: object, required: [x, z], properties: {x: *number, z: *number}}
  /form/:
    get:
      responses: *ok
      parameters:
        - {name: a, in: query, required: true, schema: *text}
        - {name: b, in: query, required: true, explode: true, schema: *list}
        - {name: c, in: query, required: true, explode: true, schema: *object}
        - {name: d, in: query, required: true, explode: false, schema: *list}
        - {name: e, in: query, required: true, explode: false, schema: *object}
        - {name: f, in: query, required: true, allowReserved: true, schema: *text}
  /delimited:
    get:
      responses: *ok
      parameters:
        - {name: a, in: query, required: true, style: pipeDelimited, explode: false, schema: *list}
  /deep:
    get:
      responses: *ok
      parameters:
        - name: a
          in: query
          required: true
          style: deepObject
          explode: true
          schema: {type: object, required: [b, c, d], properties: {b: *text, c: *object, d: *list}}
  /headers:
    delete:
      responses: *ok
      parameters:
        - {name: A, in: header, required: true, schema: {type: string, enum: ['W/"a, b%"']}}
        - {name: B, in: header, required: true, schema: *list}
        - {name: C, in: header, required: true, schema: *object}
        - {name: D, in: header, required: true, explode: true, schema: *object}
  /json:
    put:
      responses: *ok
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [a, b, c], properties: {a: *text, b: *list, c: *object}}
  /urlencoded:
    post:
      responses: *ok
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema: {type: object, required: [a, b, c], properties: {a: *text, b: *number, c: *list}}
            encoding: {c: {style: pipeDelimited, explode: false}}
  /multipart:
    post:
      responses: *ok
      requestBody:
        required: true
        content:
          multipart/form-data:
            schema:
              type: object
              required: [a, b, c]
              properties: {a: {type: string, enum: ['é "a"']}, b: *number, c: {type: string, format: binary}}
  /xml:
    patch:
      responses: *ok
      parameters: [{name: a, in: query, required: true, schema: *number}]
      requestBody: {required: true, content: {application/xml: {schema: {type: string, enum: ["<a>é</a>"]}}}}
  /bytes:
    put:
      responses: *ok
      parameters: [{name: a, in: query, required: true, schema: *number}]
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
components:
  securitySchemes:
    key: {type: apiKey, in: query, name: api_key}
