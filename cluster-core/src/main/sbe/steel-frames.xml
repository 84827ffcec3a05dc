<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe"
                   package="org.steelworks.core.frame.sbe"
                   id="21321"
                   version="4"
                   semanticVersion="1"
                   description="Frames of the data plane and the structured payloads among them"
                   byteOrder="littleEndian">
  <types>
    <composite name="messageHeader" description="Which message follows">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="groupSizeEncoding" description="Entries of a repeating group">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="numInGroup" primitiveType="uint16"/>
    </composite>
    <enum name="Kind" encodingType="uint8" description="What a frame carries">
      <validValue name="BLOCK" description="tokens of one leaf">1</validValue>
      <validValue name="CREDIT" description="blocks wanted">2</validValue>
      <validValue name="GRADIENT" description="root of a subtree of leaves, one bucket">3</validValue>
      <validValue name="REDUCED" description="reduced bucket">4</validValue>
      <validValue name="WEIGHTS" description="compute weights of a bucket">5</validValue>
      <validValue name="STATE" description="master weights and moments of a bucket">6</validValue>
      <validValue name="PREPARED" description="a member has all its reduced buckets">7</validValue>
      <validValue name="MISSING" description="items wanted again">8</validValue>
      <validValue name="ROUTED" description="a small item on its way through routers">9</validValue>
      <validValue name="ROUTES" description="routers wanted or reached">10</validValue>
      <validValue name="SHARED" description="a bucket is in the machine's copy of the weights">11</validValue>
    </enum>
    <enum name="Form" encodingType="uint8" description="How a frame carries it">
      <validValue name="BYTES" description="the chunk is bytes of the item">0</validValue>
      <validValue name="PLACE" description="the chunk says where the item lies in shared memory">1</validValue>
    </enum>
  </types>

  <sbe:message name="DataFrame" id="1" blockLength="72" description="Header of every frame; the chunk's bytes follow">
    <field name="checksum" id="1" type="uint32" offset="0" description="CRC32C of all bytes of the frame but these four"/>
    <field name="kind" id="2" type="Kind" offset="4"/>
    <field name="form" id="14" type="Form" offset="5"/>
    <field name="runTag" id="3" type="uint64" offset="8"/>
    <field name="generation" id="4" type="int64" offset="16"/>
    <field name="step" id="5" type="int64" offset="24"/>
    <field name="totalLength" id="6" type="int64" offset="32" description="bytes of the whole item"/>
    <field name="payloadOffset" id="7" type="int64" offset="40" description="where the chunk belongs in the item"/>
    <field name="chunkLength" id="8" type="int32" offset="48"/>
    <field name="sender" id="9" type="int32" offset="52"/>
    <field name="bucket" id="10" type="int32" offset="56"/>
    <field name="nodeLevel" id="11" type="int32" offset="60"/>
    <field name="nodeIndex" id="12" type="int32" offset="64"/>
    <field name="leaf" id="13" type="int32" offset="68"/>
  </sbe:message>

  <sbe:message name="Credit" id="2" description="Payload of CREDIT">
    <field name="firstStep" id="1" type="int64"/>
    <field name="endStep" id="2" type="int64"/>
    <field name="firstLeaf" id="3" type="int32"/>
    <field name="endLeaf" id="4" type="int32"/>
  </sbe:message>

  <sbe:message name="Prepared" id="3" description="Payload of PREPARED">
    <field name="firstLeaf" id="1" type="int32"/>
    <field name="firstBatch" id="14" type="int32" description="first batch of validation"/>
    <group name="buckets" id="2" dimensionType="groupSizeEncoding">
      <field name="sumOfSquares" id="3" type="double"/>
      <field name="digestHigh" id="4" type="int64"/>
      <field name="digestLow" id="5" type="int64"/>
      <field name="ordinal" id="6" type="int32"/>
    </group>
    <group name="leaves" id="7" dimensionType="groupSizeEncoding">
      <field name="loss" id="8" type="double"/>
      <field name="targets" id="13" type="int64" description="targets that count"/>
      <field name="finite" id="9" type="uint8"/>
    </group>
    <group name="weights" id="10" dimensionType="groupSizeEncoding">
      <field name="digestHigh" id="11" type="int64"/>
      <field name="digestLow" id="12" type="int64"/>
    </group>
    <group name="validation" id="15" dimensionType="groupSizeEncoding">
      <field name="loss" id="16" type="double"/>
      <field name="weight" id="21" type="int64" description="of the batch in the mean"/>
    </group>
    <group name="figures" id="17" dimensionType="groupSizeEncoding">
      <field name="value" id="18" type="double" description="sum over a leaf; all of a leaf before those of the next"/>
    </group>
    <group name="audit" id="19" dimensionType="groupSizeEncoding">
      <field name="word" id="20" type="int64" description="see PreparedFrame"/>
    </group>
  </sbe:message>

  <sbe:message name="Place" id="5" description="Chunk of a frame of form PLACE">
    <field name="pid" id="1" type="int64" description="process whose memory it is"/>
    <field name="start" id="2" type="int64" description="when that process started, clock ticks since boot"/>
    <field name="firstByte" id="3" type="int64" description="of the item in the file"/>
    <field name="edition" id="4" type="int64" description="of the file while the item is in it"/>
    <field name="file" id="5" type="int32" description="number of the process's file"/>
  </sbe:message>

  <sbe:message name="Missing" id="4" description="Payload of MISSING">
    <group name="items" id="1" dimensionType="groupSizeEncoding">
      <field name="runTag" id="2" type="uint64"/>
      <field name="generation" id="3" type="int64"/>
      <field name="step" id="4" type="int64"/>
      <field name="sender" id="5" type="int32"/>
      <field name="bucket" id="6" type="int32"/>
      <field name="nodeLevel" id="7" type="int32"/>
      <field name="nodeIndex" id="8" type="int32"/>
      <field name="leaf" id="9" type="int32"/>
      <field name="kind" id="10" type="Kind"/>
    </group>
  </sbe:message>
</sbe:messageSchema>
